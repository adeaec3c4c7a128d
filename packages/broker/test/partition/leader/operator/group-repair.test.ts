import { expect, test, vi } from 'vitest';
import { causeOf } from '../../../../src/contracts/causes.ts';
import type { Resolution, SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { store } from '../append/appending.ts';
import { consumer, nextLeader, produce, progress, subscribed, turn } from '../dispatch/subscribed.ts';

const ID = 1 as SubscriptionId;

/** Group b is parked at its first message of three, and a repair has planned it. */
async function planned(type: 'retry' | 'skip' | 'discard') {
  const setup = await subscribed({ maxDeliveries: 1 });
  const deadline = setup.clock.time + 60_000;
  await produce(setup, 'b1 b2 b3');
  const worker = await consumer(setup, 'one');
  const failHead = async (): Promise<void> => {
    for (const head of worker.open.slice(0, 1)) worker.nack(head, 0, 'poison');
    await progress(setup);
  };
  await failHead();
  const { groups } = await setup.partition.administration.plan(ID, 'all', 10, deadline);
  const ask = async (resolution: Resolution | null = { type, who: '', why: '' }) =>
    (await setup.partition.administration.repair(ID, groups, resolution, deadline))[0]?.type;
  const step = async () => (await Promise.all([ask(), turn(setup)]))[0];
  const actions = () => setup.partition.state.subscriptions.get(ID)?.actions.map(({ action }) => action);
  return { setup, worker, failHead, ask, step, actions };
}

test.each(['retry', 'skip'] as const)(
  'a group that is parked again gets no second %s, also from a new leader',
  async (type) => {
    const { setup, failHead, step, actions } = await planned(type);
    expect(await step()).toBe('pending');
    await failHead();
    expect(await step()).toBe('failed');
    await nextLeader(setup);
    expect(await step()).toBe('failed');
    expect(actions()).toEqual(['park', `resolve-${type}`, 'park']);
  },
);

test('a step that is repeated before its commit resolves the group once', async () => {
  const { setup, worker, ask, actions } = await planned('retry');
  const first = ask();
  const commit = vi.spyOn(setup.shard, 'commit').mockReturnValue();
  await turn(setup);
  expect(worker.open).toHaveLength(3);
  for (const head of worker.open.slice(0, 1)) worker.nack(head, 0, 'poison');
  const second = ask();
  await turn(setup);
  commit.mockRestore();
  await progress(setup);
  expect([await first, await second]).toEqual(['pending', 'pending']);
  expect(actions()?.filter((action) => action !== 'park')).toEqual(['resolve-retry']);
});

test('a group succeeds when its messages are settled, and a look changes nothing', async () => {
  const { setup, worker, ask, step, actions } = await planned('retry');
  expect([await ask(null), actions()]).toEqual(['pending', ['park']]);
  expect([await step(), await step()]).toEqual(['pending', 'pending']);
  worker.ackAll();
  await progress(setup);
  expect(await step()).toBe('succeeded');
});

test('a message without a group is skipped although other groups lie before it', async () => {
  const setup = await subscribed({ maxDeliveries: 1 });
  const worker = await consumer(setup, 'one');
  for (const [group, value] of [
    ['', 'good'],
    ['a', 'other'],
    ['', 'bad'],
  ] as const)
    await store(setup, [{ group, values: [value] }], { id: 0, epoch: 0 });
  await turn(setup);
  for (const one of [...worker.open]) one.content === 'bad' ? worker.nack(one, 0, 'poison') : worker.ack(one);
  await progress(setup);
  const deadline = setup.clock.time + 1_000;
  expect((await setup.partition.administration.plan(ID, 'all', 1, deadline)).groups).toMatchObject([
    { goalSequence: 3 },
  ]);
  const skip = setup.partition.administration.act(
    ID,
    '',
    { type: 'skip', headSequence: 0, who: '', why: '' },
    deadline,
  );
  await progress(setup);
  expect([(await skip).settled, worker.open]).toEqual([1, []]);
});

/** Group b has failed for "bad schema", a repair has planned it, and its second attempt runs. */
async function retrying(type: 'retry' | 'skip', cause = 'all') {
  const setup = await subscribed({ retryForMilliseconds: 3_600_000 });
  const { administration, state } = setup.partition;
  const deadline = setup.clock.time + 60_000;
  await produce(setup, 'b1 b2');
  const worker = await consumer(setup, 'one');
  const fail = async (reason: string, delay = 30_000): Promise<void> => {
    worker.nack(worker.open[0], delay, reason);
    await progress(setup);
  };
  await fail('bad schema', 0);
  const { groups } = await administration.planRetrying(ID, cause, 10, deadline);
  const ask = () => administration.repair(ID, groups, { type, who: '', why: '' }, deadline);
  const step = async () => (await Promise.all([ask(), turn(setup)]))[0][0]?.type;
  return { setup, worker, fail, step, actions: () => state.subscriptions.get(ID)?.actions.length };
}

test.each([
  ['database down', causeOf('bad schema', 'b').id, 'failed', 0],
  ['bad schema', causeOf('bad schema', 'b').id, 'pending', 1],
  ['database down', 'all', 'pending', 1],
])('after a failure for "%s", a skip of the cause %s is %s', async (reason, cause, result, skips) => {
  const { fail, step, actions } = await retrying('skip', cause);
  await fail(reason);
  expect([await step(), actions()]).toEqual([result, skips]);
});

test('a retry during an attempt is judged by the next one, which comes at once', async () => {
  const { worker, fail, step } = await retrying('retry');
  await step();
  await fail('timeout');
  expect([await step(), worker.open[0]?.sequence]).toEqual(['pending', 1]);
  await fail('timeout');
  expect([await step(), worker.open]).toEqual(['failed', []]);
});

test('a retry during an attempt does not excuse a failure of the next message', async () => {
  const { setup, worker, fail, step } = await retrying('retry');
  await step();
  worker.ack(worker.open[0]);
  await progress(setup);
  await fail('timeout');
  expect(await step()).toBe('failed');
});

test('a repair of a retrying group stays pending after its term, and does not read the state', async () => {
  const setup = await subscribed();
  const { administration, state } = setup.partition;
  const deadline = setup.clock.time + 60_000;
  await produce(setup, 'b1 b2');
  const worker = await consumer(setup, 'one');
  for (const head of worker.open.slice(0, 1)) worker.nack(head, 30_000, 'poison');
  await progress(setup);
  const { groups } = await administration.planRetrying(ID, 'all', 10, deadline);
  const commit = vi.spyOn(setup.shard, 'commit').mockReturnValue();
  const results = administration.repair(ID, groups, { type: 'skip', who: '', why: '' }, deadline);
  await turn(setup);
  setup.shard.lose(0);
  commit.mockRestore();
  setup.shard.commit();
  const has = vi.spyOn(state.names, 'has');
  expect(await results).toEqual([{ type: 'pending', reason: expect.stringContaining('leadership') }]);
  expect(has).not.toHaveBeenCalled();
});
