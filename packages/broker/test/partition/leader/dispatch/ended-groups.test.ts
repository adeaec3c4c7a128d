/** Subscriptions while groups end, and others get their numbers. */
import type { TopicSettings } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import type { TopicId } from '../../../../src/contracts/cluster.ts';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { COMMAND_END } from '../../../../src/partition/state/command.ts';
import { PartitionState } from '../../../../src/partition/state/partition-state.ts';
import { replay, type Setup, settle } from '../../setup.ts';
import { store } from '../append/appending.ts';
import { FakeConsumer } from './fake-consumer.ts';
import { consumer, nextLeader, pass, produce, progress, remove, subscribed, turn } from './subscribed.ts';

const SETTINGS: Partial<TopicSettings> = { groupTtlMs: 5_000, cleanupIntervalMs: 1_000 };
const NOBODY = { id: 0, epoch: 0 };

async function withExpiry(...options: Parameters<typeof subscribed>): Promise<Setup> {
  const setup = await subscribed(...options);
  setup.settings = { ...setup.settings, ...SETTINGS };
  return setup;
}

/** Lets time pass in small steps, so that unused groups end. */
async function passLong(setup: Setup, milliseconds = 20_000): Promise<void> {
  for (let passed = 0; passed < milliseconds; passed += 100) await pass(setup, 100);
}

/** Reads find what is there now, and end when the returned function is called. */
function slowReads(source: Setup['source']): () => void {
  let finish = (): void => {};
  const slow = new Promise<void>((resolve) => {
    finish = resolve;
  });
  const read = source.read.bind(source);
  source.read = async (...range) => {
    const found = await read(...range);
    await slow;
    return found;
  };
  return finish;
}

it('delivers nothing of a group that ended while its message was read', async () => {
  const setup = await withExpiry({}, {}, { tailBytesMax: 1 });
  const { partition, shard, source } = setup;
  await produce(setup, 'a1');
  await produce(setup, 'x1');
  shard.machine.release?.(shard.committed as Parameters<NonNullable<typeof shard.machine.release>>[0]);
  const finish = slowReads(source);
  const first = await consumer(setup, 'first');
  await remove(setup, 2);
  await passLong(setup);
  expect([partition.groupCount(), partition.sleepingCount()]).toEqual([0, 0]);
  // This group gets the number of a.
  await store(setup, [{ group: 'b', routeEpoch: 2, values: [':1'] }], NOBODY);
  finish();
  await turn(setup);
  expect(first.contents()).toEqual(['b:1']);
  expect(first.all[0]?.routeEpoch).toBe(2);
  // Nobody has settled it.
  await first.attachment?.detach('broken');
  await passLong(setup, 5_000);
  const second = await consumer(setup, 'second');
  await progress(setup);
  expect(second.contents()).toEqual(['b:1']);
});

it('lets a consumer resume its lease at a new leader before the group can end', async () => {
  const setup = await withExpiry({ leaseMilliseconds: 60_000 });
  const first = await consumer(setup, 'first');
  await produce(setup, 'a1');
  await remove(setup, 1);
  await passLong(setup);
  const leases = first.leases();
  expect(leases).toHaveLength(1);
  await nextLeader(setup);
  // Less than the time that a new leader gives consumers.
  await passLong(setup, 1_500);
  const again = new FakeConsumer('first');
  const attached = again.attach(setup.partition, 1, leases);
  await turn(setup);
  await attached;
  await turn(setup);
  expect(again.events[0]).toMatchObject({ type: 'held', group: 'a' });
  await passLong(setup);
  expect(setup.partition.groupCount()).toBe(1);
});

it('refuses an action on a group that ends just before it', async () => {
  const setup = await withExpiry();
  const { clock, partition, shard } = setup;
  const first = await consumer(setup, 'first');
  await produce(setup, 'a1');
  first.ackAll();
  await progress(setup);
  await remove(setup, 1);
  // Its end is proposed, and not committed yet.
  for (let step = 0; step < 200 && shard.log.at(-1)?.data[1] !== COMMAND_END; step++) {
    clock.wall += 100;
    clock.advance(100);
    await settle();
  }
  expect(shard.log.at(-1)?.data[1]).toBe(COMMAND_END);
  const action = { type: 'pause', who: 'me', why: 'repair' } as const;
  const paused = partition.administration.act(1 as SubscriptionId, 'a', action, clock.time + 1_000);
  const refused = expect(paused).rejects.toMatchObject({ code: 'UNKNOWN_GROUP', outcome: 'not-applied' });
  await settle();
  await turn(setup);
  await refused;
  expect([partition.groupCount(), partition.sleepingCount()]).toEqual([0, 0]);
});

it('keeps a group that is paused, however long nobody uses it', async () => {
  const setup = await withExpiry();
  const { clock, partition } = setup;
  const first = await consumer(setup, 'first');
  await produce(setup, 'a1 b1');
  first.ackAll();
  await progress(setup);
  await remove(setup, 2);
  const pause = (group: string) =>
    partition.administration.act(
      1 as SubscriptionId,
      group,
      { type: 'pause', who: 'me', why: 'repair' },
      clock.time + 1_000,
    );
  // The list of actions forgets the first one.
  const paused = ['a', ...Array.from({ length: 1_000 }, () => 'b')].map(pause);
  await turn(setup);
  await Promise.all(paused);
  await passLong(setup);
  expect(partition.groupCount()).toBe(2);
  await produce(setup, 'a2');
  expect(first.contents()).toEqual(['a:1', 'b:1']);
});

it('ends a group with a dead letter, and keeps its actions by name', async () => {
  const settings = { maxDeliveries: 1, poisonPolicy: 1, deadLetterTopic: 5 as TopicId };
  const setup = await withExpiry(settings);
  const { state } = setup.partition;
  const first = await consumer(setup, 'first');
  await produce(setup, 'a1');
  for (const message of first.open) first.nack(message, 0, 'bad');
  await passLong(setup, 500);
  await remove(setup, 1);
  await passLong(setup, 10_000);
  expect([setup.partition.groupCount(), setup.partition.sleepingCount()]).toEqual([0, 0]);
  // This group gets the number of a.
  await store(setup, [{ group: 'b', routeEpoch: 2, values: [':1'] }], NOBODY);
  const copy = new PartitionState({ tailBytesMax: 10 });
  copy.restore([...state.image()]);
  expect([copy.hash(), replay(setup.shard).hash()]).toEqual([state.hash(), state.hash()]);
  expect(copy.subscriptions.get(1)?.actions).toEqual(state.subscriptions.get(1)?.actions);
  const listed = setup.partition.administration.actions(
    1 as SubscriptionId,
    null,
    9,
    setup.clock.time + 1_000,
  );
  await turn(setup);
  expect(await listed).toMatchObject([{ action: 'dead-letter', group: 'a' }]);
});
