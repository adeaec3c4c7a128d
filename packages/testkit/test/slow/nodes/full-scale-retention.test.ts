/** Retention at real sizes and times, on one whole node with the default segments and checks. */
import { Cluster, type SeriatimError } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { defaultStorageConfig } from '@seriatim/storage';
import { expect, test } from 'vitest';
import { clientPorts } from '../../../src/nodes/cut-transport.ts';
import { SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { REPORTED_EVENTS } from '../../../src/operations/clients.ts';
import { Random } from '../../../src/simulation/random.ts';

const NODE = 1 as NodeId;
const MIB = 1024 * 1024;
const MINUTE = 60_000;
const RETENTION_CHECK_MILLISECONDS = 10_000;

type Sleep = (milliseconds: number) => Promise<void>;

async function onOneNode(scenario: (cluster: Cluster, sleep: Sleep) => Promise<void>): Promise<void> {
  const random = new Random('full scale');
  const tuning = { raft: { tickMilliseconds: 100 }, storage: defaultStorageConfig };
  const world = new SimulatedCluster(random.fork('world'), tuning);
  const sleep: Sleep = (milliseconds) => world.scheduler.sleep(milliseconds);
  world.disk(NODE).capacityBytes = 2 ** 40;
  world.start(NODE, [NODE], ['--raft-heartbeat-milliseconds=300']);
  const connect = () => new Cluster({ ...clientPorts(world, [NODE], random.fork('client')), quiet: true });
  await world.scheduler.finish(
    sleep(5_000).then(() => scenario(connect(), sleep)),
    120 * MINUTE,
  );
  expect(world.faults).toEqual([]);
}

/** Rejects the first attempt at "poison", and notes the values of the group "parked". */
function work(cluster: Cluster, handled: string[]): { close(): Promise<unknown> } {
  const consumer = cluster.consumer({ topic: 't', subscription: 's' });
  let rejects = true;
  for (const event of REPORTED_EVENTS) consumer.events.on(event, () => {});
  const run = async (): Promise<void> => {
    for await (const message of consumer) {
      if (message.group === 'parked' && rejects) {
        rejects = false;
        message.reject('poison');
      } else if (message.ack() && message.group === 'parked') handled.push(`${message.value}`);
    }
  };
  void run();
  return consumer;
}

test('a parked group stops sends between 128 and 200 MiB, and its repair lets them go on', () =>
  onOneNode(async (cluster, sleep) => {
    const { groups, subscriptions, topics } = cluster.admin;
    await topics.create({ name: 't', partitions: 1, retentionBytes: 128 * MIB });
    await subscriptions.create({ topic: 't', name: 's' });
    const handled: string[] = [];
    work(cluster, handled);
    const producer = cluster.producer();
    await producer.send('t', { group: 'parked', value: 'first' });
    const value = new Uint8Array(MIB / 2);
    const send = (): Promise<SeriatimError | null> => {
      producer.resumeGroup('t', 'healthy');
      return producer.send('t', { group: 'healthy', value }, { timeout: 500 }).then(
        () => null,
        (error) => error,
      );
    };
    let [bytes, refusal] = [0, await send()];
    for (; refusal === null && bytes < 200 * MIB; refusal = await send()) bytes += value.length;
    expect(refusal).toMatchObject({ code: 'BACKLOG_FULL', outcome: 'not-applied' });
    expect(refusal?.message).toMatch(/subscription "s".*group "parked"/);
    expect(bytes).toBeGreaterThanOrEqual(127 * MIB);

    await sleep(3 * RETENTION_CHECK_MILLISECONDS);
    expect(await send()).toMatchObject({ code: 'BACKLOG_FULL' });
    await groups.resolve('t', 's', 'parked', { type: 'retry' });
    expect(await send()).toBeNull();
    expect(handled).toEqual(['first']);
  }));

test("with expireAfter '1h', lost counts exactly the messages that are older", () =>
  onOneNode(async (cluster, sleep) => {
    const { subscriptions, topics } = cluster.admin;
    await topics.create({ name: 't', partitions: 1, retention: '10m' });
    await subscriptions.create({ topic: 't', name: 's', expireAfter: '1h' });
    const producer = cluster.producer();
    const send = (count: number) =>
      producer.send(
        't',
        Array.from({ length: count }, (_, at) => ({ group: `g${at % 7}`, value: 'x' })),
      );
    const figures = async () => (await subscriptions.get('t', 's')).partitions;
    await send(600);
    await sleep(5 * MINUTE);
    await send(400);
    await sleep(54 * MINUTE);
    expect(await figures()).toMatchObject([{ lost: 0, unsettled: 1_000 }]);
    await sleep(3 * MINUTE);
    expect(await figures()).toMatchObject([{ lost: 600, unsettled: 400 }]);
    work(cluster, []);
    await sleep(5_000);
    expect(await figures()).toMatchObject([{ lost: 600, unsettled: 0 }]);
  }));
