import { expect, it } from 'vitest';
import type { Setup } from '../../setup.ts';
import { store } from '../append/appending.ts';
import type { Delivered, FakeConsumer } from './fake-consumer.ts';
import { consumer, nextLeader, pass, produce, subscribed, turn } from './subscribed.ts';

const MINUTE = 60_000;
let workers = 0;

/** Starts a consumer, which begins to handle all that it gets. */
async function worker(setup: Setup, credit?: number): Promise<FakeConsumer> {
  const one = await consumer(setup, `worker-${workers++}`, credit);
  for (const message of one.open) if (message.suspect) one.begin(message);
  await turn(setup);
  return one;
}

/** Breaks the consumer's stream, and waits until its groups can be delivered again. */
async function kill(setup: Setup, one: FakeConsumer): Promise<void> {
  await one.attachment?.detach('broken');
  await pass(setup, 2_000);
  await pass(setup, MINUTE);
}

async function reported({ partition: { dispatch } }: Setup) {
  const [figures] = await dispatch.figures();
  return { counter: [...dispatch.standings()][0]?.repeatedDeaths, deaths: figures?.deaths };
}

const NOTHING = { counter: 0, deaths: undefined };

it('names a message that kills and fails in turn, until 30 minutes after the last death', async () => {
  const setup = await subscribed({ maxDeliveries: 100 });
  await produce(setup, 'k1');
  for (const bystander of 'abc') {
    expect(await reported(setup)).toEqual(NOTHING);
    await produce(setup, `${bystander}1`);
    const victim = await worker(setup);
    expect(victim.contents().sort()).toEqual([`${bystander}:1`, 'k:1']);
    await kill(setup, victim);
    const survivor = await worker(setup);
    for (const message of [...survivor.open]) {
      if (message.content.startsWith('k')) survivor.nack(message, 500);
      else survivor.ack(message);
    }
    await turn(setup);
    void survivor.attachment?.detach('clean');
    await turn(setup);
    await pass(setup, 1_000);
  }
  const deaths = { count: 3, group: 'k', held: 3, groups: 1 };
  expect(await reported(setup)).toEqual({ counter: 1, deaths });
  await pass(setup, 28 * MINUTE);
  expect(await reported(setup)).toEqual({ counter: 1, deaths });
  await pass(setup, MINUTE);
  expect(await reported(setup)).toEqual({ counter: 1, deaths: undefined });
});

it('counts the groups that were held at all deaths', async () => {
  const setup = await subscribed({ maxDeliveries: 100 });
  await produce(setup, 'a1 b1');
  for (let left = 3; left > 0; left--) await kill(setup, await worker(setup));
  expect((await reported(setup)).deaths).toMatchObject({ count: 3, held: 3, groups: 2 });
});

it('reports deaths with a new group each time, and keeps only the last eight', async () => {
  const setup = await subscribed({});
  for (const group of 'abcdefghij') {
    await produce(setup, `${group}1`);
    await kill(setup, await worker(setup));
    const survivor = await worker(setup);
    survivor.ackAll();
    void survivor.attachment?.detach('clean');
    await pass(setup, 1_000);
  }
  expect(await reported(setup)).toMatchObject({ counter: 8, deaths: { count: 8, held: 1, groups: 8 } });
});

it('leaves out deaths that are far apart', async () => {
  const setup = await subscribed({});
  await produce(setup, 'a1');
  for (let left = 4; left > 0; left--) {
    await kill(setup, await worker(setup));
    await pass(setup, 30 * MINUTE);
  }
  expect(await reported(setup)).toEqual(NOTHING);
});

it('counts one death for consumers that are lost together', async () => {
  const setup = await subscribed({});
  await produce(setup, 'a1 b1 c1 d1');
  const lost: FakeConsumer[] = [];
  for (let left = 4; left > 0; left--) lost.push(await worker(setup, 1));
  expect(lost.map(({ open }) => open.length)).toEqual([1, 1, 1, 1]);
  for (const one of lost) {
    await one.attachment?.detach('broken');
    await pass(setup, 3_000);
  }
  expect(await reported(setup)).toEqual(NOTHING);
});

it('counts one death for a consumer that stays frozen while messages come', async () => {
  const setup = await subscribed({});
  await worker(setup);
  for (const group of 'abcdefghijklmnop') {
    await produce(setup, `${group}1`);
    await pass(setup, 20_000);
  }
  expect(await reported(setup)).toEqual(NOTHING);
});

it('counts each time that a consumer hangs and recovers', async () => {
  const setup = await subscribed({});
  await produce(setup, 'a1');
  const one = await worker(setup);
  for (let left = 3; left > 0; left--) {
    await pass(setup, 30_000);
    await pass(setup, 5_000);
    one.begin(one.all.at(-1) as Delivered);
    await turn(setup);
  }
  expect((await reported(setup)).deaths).toEqual({ count: 3, group: 'a', held: 3, groups: 1 });
});

it('counts one death for thousands of groups, and keeps none of their names', async () => {
  const setup = await subscribed({});
  const runs = Array.from({ length: 5_000 }, (_, at) => ({ group: `g${at}`, values: [':1'] }));
  await store(setup, runs, { id: 0, epoch: 0 });
  const first = await worker(setup, 5_000);
  for (let left = 20; left > 0; left--) await turn(setup);
  expect(first.open).toHaveLength(5_000);
  await kill(setup, first);
  expect(await reported(setup)).toEqual(NOTHING);
  for (let left = 2; left > 0; left--) await kill(setup, await worker(setup));
  const { deaths } = await reported(setup);
  expect(deaths?.count).toBe(3);
  expect(deaths?.held).toBeLessThan(3);
});

it('counts no deploy, which only the age of a job shows', async () => {
  const setup = await subscribed({});
  await produce(setup, 'a1');
  for (let left = 12; left > 0; left--) {
    const one = await worker(setup);
    expect(one.open).toHaveLength(1);
    await kill(setup, Object.assign(one, { isClosing: true }));
  }
  await worker(setup);
  expect(await reported(setup)).toEqual(NOTHING);
  await setup.partition.dispatch.survey();
  const [figures] = await setup.partition.dispatch.figures();
  expect(figures?.stuck).toBeUndefined();
  expect(figures?.oldest?.running).toBeGreaterThan(12 * MINUTE);
});

it('counts no change of the leader', async () => {
  const setup = await subscribed({});
  await produce(setup, 'a1');
  for (let left = 4; left > 0; left--) {
    expect((await worker(setup)).open).toHaveLength(1);
    await nextLeader(setup);
    await pass(setup, MINUTE);
  }
  expect(await reported(setup)).toEqual(NOTHING);
});
