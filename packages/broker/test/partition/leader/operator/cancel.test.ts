import { expect, it, vi } from 'vitest';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import type { Setup } from '../../setup.ts';
import { FakeConsumer } from '../dispatch/fake-consumer.ts';
import {
  consumer,
  nextLeader,
  pass,
  produce,
  remove,
  restart,
  subscribed,
  turn,
} from '../dispatch/subscribed.ts';

const ID = 1 as SubscriptionId;

async function start(setup: Setup, upTo: number) {
  const { administration } = setup.partition;
  const deadline = setup.clock.time + 10_000;
  const stays = administration.stayRanges('a', deadline);
  await turn(setup);
  const routeEpoch = (await stays)[0]?.routeEpoch ?? 0;
  const result = administration.cancelStay(
    { id: ID, generation: 1 },
    { group: 'a', routeEpoch, upTo },
    deadline,
  );
  await turn(setup);
  return { result };
}

async function cancel(setup: Setup, upTo: number): Promise<number> {
  const { result } = await start(setup, upTo);
  for (let round = 0; round < 3; round++) await pass(setup, 10);
  return result;
}

async function lag(setup: Setup) {
  const answer = setup.partition.administration.lag(ID, 0, setup.clock.time + 1_000);
  await turn(setup);
  return answer;
}

it('answers for an acknowledged message only when that is durable', async () => {
  const setup = await subscribed();
  await produce(setup, 'a1');
  const one = await consumer(setup, 'one');
  const commit = vi.spyOn(setup.shard, 'commit').mockReturnValue();
  one.ackAll();
  const answered = vi.fn();
  void (await start(setup, 1)).result.then(answered);
  await pass(setup, 100);
  expect(answered).not.toHaveBeenCalled();
  commit.mockRestore();
  for (let round = 0; round < 3; round++) await pass(setup, 10);
  expect(answered).toHaveBeenCalledWith(0);
});

it.each([
  ['has confirmed', true, 10],
  ['has been silent for 2.5 s', false, 2_500],
])('answers when the holder %s', async (_what, confirms, milliseconds) => {
  const setup = await subscribed();
  await produce(setup, 'a1');
  let isObeyed = false;
  Object.assign(await consumer(setup, 'one'), { recall: () => () => isObeyed });
  const answered = vi.fn();
  void (await start(setup, 1)).result.then(answered);
  await pass(setup, 100);
  expect(answered).not.toHaveBeenCalled();
  isObeyed = confirms;
  await pass(setup, milliseconds);
  expect(answered).toHaveBeenCalledWith(1);
});

it.each([nextLeader, restart])('tells a holder that resumes at a new leader: %o', async (change) => {
  const setup = await subscribed();
  await produce(setup, 'a1 a2');
  const leases = (await consumer(setup, 'one')).leases();
  await cancel(setup, 1);
  await change(setup);
  const back = new FakeConsumer('one');
  const attached = back.attach(setup.partition, 1, leases);
  await turn(setup);
  await attached;
  await turn(setup);
  expect(back.events).toMatchObject([{ type: 'lease-lost', reason: 'CANCELLED', lastSequence: 1 }]);
});

it.each([
  [1, 3, 3, ['a:4']],
  [3, 3, 3, ['a:4']],
  [4, 3, 3, []],
  [2, 4, 4, []],
])('counts each message once up to %i if retention has removed %i', async (upTo, removed, lost, rest) => {
  const setup = await subscribed();
  await produce(setup, 'a1 a2 a3 a4');
  const first = await consumer(setup, 'one');
  first.nack(first.open[0], 30_000, 'down');
  await pass(setup, 10);
  await remove(setup, removed);
  const before = first.contents().length;
  await cancel(setup, upTo);
  expect(first.contents().slice(before)).toEqual(rest);
  first.ackAll();
  await pass(setup, 10);
  expect(await lag(setup)).toMatchObject({ unsettled: 0, lost, groupsBehind: 0 });
});
