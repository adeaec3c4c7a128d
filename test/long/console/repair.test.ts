import type { ClusterAdmin, NewRepair } from '@seriatim/client';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { seriatim } from '../../support/command.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { faultOf, Incident } from './incident.ts';

const SOON = { timeout: 30_000 };
let nodes: ProcessCluster;
let repairs: ClusterAdmin['repairs'];
let subscriptions: ClusterAdmin['subscriptions'];

beforeAll(async () => {
  nodes = await ProcessCluster.start();
  repairs = nodes.cluster.admin.repairs;
  subscriptions = nodes.cluster.admin.subscriptions;
});
afterAll(() => nodes.destroy());

async function incidentOn(topic: string, orders: number): Promise<Incident> {
  const incident = await Incident.start(nodes, topic, orders);
  onTestFinished(() => incident.close());
  return incident;
}
const run = (line: string) => seriatim(nodes.endpoints, ...line.split(' '));
const newest = async () => (await repairs.list())[0];
const retryAll = (topic: string): NewRepair => ({
  topic,
  subscription: 'billing',
  cause: 'all',
  resolution: { type: 'retry' },
});

test('the doctor finds nothing in a new cluster', async () => {
  expect(await run('doctor')).toMatchObject({ code: 0, stdout: '' });
});

test('a repair stops when many groups are parked again, and resolves none of them twice', async () => {
  const incident = await incidentOn('relapse', 200);
  let successes = 10;
  incident.isFixed = () => successes-- > 0;
  const { code, stdout } = await run('group resolve relapse billing --cause all --retry --rate 20/s');
  expect([code, stdout]).toEqual([1, expect.stringContaining('Too many groups were parked again')]);
  const actions = await subscriptions.listActions('relapse', 'billing', { limit: 1_000 });
  const retried = actions.filter(({ action }) => action === 'resolve-retry').map(({ group }) => group);
  expect(retried.length).toBeLessThanOrEqual(10 + 5 + 40);
  expect(new Set(retried).size).toBe(retried.length);
});

test('a repair waits for a consumer, excludes a second one, and ends with a reset', async () => {
  await (await incidentOn('idle', 20)).close();
  const { id } = await repairs.create(retryAll('idle'));
  await expect
    .poll(newest, SOON)
    .toMatchObject({ id, pending: 1, note: expect.stringContaining('no consumer') });
  await expect(repairs.create(retryAll('idle'))).rejects.toMatchObject({ code: 'REPAIR_CONFLICT' });
  await expect(repairs.alter({ topic: 'relapse', id }, 'cancelled')).rejects.toMatchObject({
    code: 'UNKNOWN_REPAIR',
  });
  expect((await run(`repair pause ${id}`)).code).toBe(0);
  await nodes.killAll();
  await nodes.startAll();
  await expect
    .poll(async () => (await run('repair list')).stdout, SOON)
    .toContain(`${id}\tidle billing\tall\tpaused\t20`);
  await subscriptions.reset('idle', 'billing', 'latest');
  await expect.poll(newest, SOON).toMatchObject({ id, state: 'cancelled' });
  await expect(repairs.create(retryAll('idle'))).rejects.toMatchObject({ code: 'GROUP_NOT_PARKED' });
});

test('one of three causes is repaired at 200 groups a second while the leader is killed', async () => {
  const incident = await incidentOn('orders', 2_000);
  const causes = await incident.causes();
  expect(causes.map(({ text, groups }) => [text, groups])).toEqual([
    ['customer * of * was not found', 1_200],
    ['payment service at * timed out after * ms', 600],
    ['RangeError: amount * on invoice * is negative', 200],
  ]);
  expect((await run('group causes orders billing')).stdout).toContain(`${causes[0]?.id}\t1200\t3600`);
  incident.isFixed = (order) => faultOf(order) === 'customer';
  const leader = await nodes.metaLeader();
  const start = performance.now();
  const repairing = run(
    `group resolve orders billing --cause ${causes[0]?.id} --retry --trial 1 --rate 200/s --why fixed --json`,
  );
  await expect.poll(async () => (await newest())?.succeeded, SOON).toBeGreaterThan(200);
  expect((await newest())?.state).toBe('running');
  await nodes.kill(leader);
  const { id, ...repair } = JSON.parse((await repairing).stdout);
  const seconds = (performance.now() - start) / 1_000;
  expect(repair).toMatchObject({ state: 'done', succeeded: 1_200, failed: 0 });
  // The rate is a limit, and a slow machine only takes longer.
  expect(seconds).toBeGreaterThan(6);
  let repeated = 0;
  const checkOrder = async (order: number): Promise<void> => {
    const group = `order-${order}`;
    const actions = (await subscriptions.listActions('orders', 'billing', { group })).filter(
      ({ action }) => action !== 'park',
    );
    const handled = incident.handled.get(group) ?? [];
    const isFixed = incident.isFixed(order);
    expect(actions, group).toMatchObject(
      isFixed ? [{ action: 'resolve-retry', why: `repair ${id}: fixed` }] : [],
    );
    // Delivery is at least once, so the kill may repeat a message.
    expect([...new Set(handled)], group).toEqual(
      isFixed ? ['created', 'paid', 'packed', 'shipped'] : ['created'],
    );
    repeated += handled.length - new Set(handled).size;
  };
  for (let first = 0; first < 2_000; first += 20) {
    await Promise.all(Array.from({ length: 20 }, (_, at) => checkOrder(first + at)));
  }
  console.log(`1,200 groups repaired in ${seconds.toFixed(1)} s; ${repeated} messages were handled twice`);
  await expect
    .poll(() => incident.causes(), SOON)
    .toMatchObject(causes.slice(1).map(({ examples: _, ...cause }) => cause));
  expect(nodes.unexpectedEnds).toEqual([]);
});
