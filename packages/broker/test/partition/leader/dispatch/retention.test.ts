import { DEFAULT_TOPIC_SETTINGS } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { type Setup, settle } from '../../setup.ts';
import { store } from '../append/appending.ts';
import type { FakeConsumer } from './fake-consumer.ts';
import { consumer, nextLeader, pass, produce, progress, remove, subscribed, turn } from './subscribed.ts';

/** What was stored below an offset may go, but for subscriptions. */
function closeFirstSegment(setup: Setup, nextOffset: number): void {
  const common = { lastTimestamp: setup.clock.wall - 900, bytes: 100, endOfOlder: () => nextOffset };
  const lastIndex = setup.shard.committed;
  setup.source.list = [
    { ...common, lastIndex: lastIndex - 1, nextOffset, closed: true },
    { ...common, lastIndex, nextOffset: setup.partition.highWatermark, closed: false },
  ];
  setup.settings = { ...DEFAULT_TOPIC_SETTINGS, retentionMs: 600, retentionBytes: 1 };
}

const lag = async (setup: Setup) => {
  const answer = setup.partition.administration.lag(1 as SubscriptionId, 10, setup.clock.time + 1_000);
  await turn(setup);
  return answer;
};

/** Acknowledges everything that was delivered, and lets the progress be stored. */
async function settleAll(setup: Setup, one: FakeConsumer): Promise<void> {
  one.ackAll();
  await turn(setup);
  await progress(setup);
}

describe('a subscription and retention', () => {
  it('is told of what was removed before it was looked at, counts it, and goes on', async () => {
    const setup = await subscribed();
    await produce(setup, 'a1 a2 b1 a3');
    await remove(setup, 3);
    const one = await consumer(setup, 'one');
    expect(one.events).toContainEqual({
      type: 'fell-behind',
      group: '',
      routeEpoch: 0,
      firstSequence: 1,
      lastSequence: 3,
    });
    expect(one.contents()).toEqual(['a:3']);
    one.ackAll();
    await turn(setup);
    await progress(setup);
    expect(await lag(setup)).toMatchObject({ lost: 3, unsettled: 0 });
  });

  it('is told of the gap in a group that was not read on in time', async () => {
    const setup = await subscribed({}, { groupInFlightMax: 2, groupReadAheadMax: 2 }, { tailBytesMax: 10 });
    for (const words of ['a1 a2', 'a3 a4', 'a5', 'a6', 'b1']) await produce(setup, words);
    const one = await consumer(setup, 'one');
    expect(one.contents()).toEqual(['b:1', 'a:1', 'a:2']);
    await remove(setup, 5);
    one.ackAll();
    await turn(setup);
    expect(one.events).toEqual([
      { type: 'fell-behind', group: 'a', routeEpoch: 1, firstSequence: 3, lastSequence: 5 },
    ]);
    expect(one.contents().at(-1)).toBe('a:6');
    one.ackAll();
    await turn(setup);
    await progress(setup);
    expect(await lag(setup)).toMatchObject({ unsettled: 0 });
    expect((await lag(setup)).lost).toBe(3);
  });

  it('counts lost messages once, in groups that it has met before as well', async () => {
    const setup = await subscribed();
    await produce(setup, 'a1 b1 a2');
    const one = await consumer(setup, 'one');
    await settleAll(setup, one);
    void one.attachment?.detach('clean');
    await progress(setup);
    await produce(setup, 'a3 b2 c1 a4 c2 b3');
    await remove(setup, 7);
    const two = await consumer(setup, 'two');
    expect(two.contents()).toEqual(['c:2', 'b:3']);
    expect(await lag(setup)).toMatchObject({ lost: 4, unsettled: 2 });
    await settleAll(setup, two);
    expect(await lag(setup)).toMatchObject({ lost: 4, unsettled: 0 });
  });

  it('counts what a slow group loses, with messages in flight while the scan is overtaken', async () => {
    const setup = await subscribed({}, { groupInFlightMax: 2, groupReadAheadMax: 2 }, { tailBytesMax: 10 });
    for (const words of ['a1 a2', 'a3 a4', 'a5']) await produce(setup, words);
    const one = await consumer(setup, 'one');
    one.creditMessages = 0;
    setup.definitions.change(1, { paused: true });
    for (const words of ['b1 b2', 'a6', 'a7', 'b3']) await produce(setup, words);
    await remove(setup, 8);
    setup.definitions.change(1, { paused: false });
    setup.partition.definitionsChanged();
    await turn(setup);
    one.grant(100);
    await settleAll(setup, one);
    await settleAll(setup, one);
    // a3 to a6, b1 and b2 are gone.
    expect(one.contents()).toEqual(['a:1', 'a:2', 'b:3', 'a:7']);
    expect(await lag(setup)).toMatchObject({ lost: 6, unsettled: 0 });
  });

  it('counts lost messages without a group', async () => {
    const setup = await subscribed({}, { groupInFlightMax: 2, groupReadAheadMax: 2 }, { tailBytesMax: 10 });
    const values = ['1', '2', '3', '4', '5', '6', '7', '8'];
    for (const value of values) await store(setup, [{ group: '', values: [value] }], { id: 0, epoch: 0 });
    const one = await consumer(setup, 'one');
    expect(one.all).toHaveLength(2);
    await remove(setup, 6);
    await settleAll(setup, one);
    expect(await lag(setup)).toMatchObject({ lost: 4, unsettled: 2 });
    await settleAll(setup, one);
    expect(await lag(setup)).toMatchObject({ lost: 4, unsettled: 0 });
  });

  it('counts the rest of a slow group when all of it is gone', async () => {
    const setup = await subscribed({}, { groupInFlightMax: 2, groupReadAheadMax: 2 }, { tailBytesMax: 10 });
    for (const words of ['a1 a2', 'a3 a4', 'a5', 'b1']) await produce(setup, words);
    const one = await consumer(setup, 'one');
    await remove(setup, 5);
    await settleAll(setup, one);
    expect(await lag(setup)).toMatchObject({ lost: 3, unsettled: 0 });
    await produce(setup, 'a6');
    await settleAll(setup, one);
    expect(one.contents()).toEqual(['b:1', 'a:1', 'a:2', 'a:6']);
    expect(await lag(setup)).toMatchObject({ lost: 3, unsettled: 0 });
  });

  it('tells the age of the oldest message that is left, while no consumer is attached', async () => {
    const setup = await subscribed();
    await produce(setup, 'a1');
    await pass(setup, 500);
    await produce(setup, 'a2');
    await remove(setup, 1);
    await pass(setup, 300);
    expect(await lag(setup)).toMatchObject({ unsettled: 1, oldestUnsettledMs: 300 });
  });

  it('tells the age of the oldest unsettled message when retention removed one that is held', async () => {
    const setup = await subscribed();
    const one = await consumer(setup, 'one');
    await produce(setup, 'a1');
    await produce(setup, 'b1');
    await pass(setup, 500);
    await produce(setup, 'c1');
    const [, settled] = one.all;
    if (settled === undefined) throw new Error('b:1 was not delivered');
    one.ack(settled);
    await remove(setup, 1);
    await pass(setup, 300);
    expect(await lag(setup)).toMatchObject({ floor: 0, oldestUnsettledMs: 300 });
  });

  it('tells the age of a message that is parked, also when another parked group is gone', async () => {
    const setup = await subscribed({ maxDeliveries: 1 });
    await produce(setup, 'a1');
    await produce(setup, 'b1');
    const one = await consumer(setup, 'one');
    for (const message of [...one.open]) one.nack(message);
    await progress(setup);
    await remove(setup, 1);
    await pass(setup, 290);
    expect(await lag(setup)).toMatchObject({ groupsParked: 2, oldestUnsettledMs: 300 });
  });

  it('counts and reports what was removed before the leader changed', async () => {
    const setup = await subscribed();
    await produce(setup, 'a1 b1 a2');
    const one = await consumer(setup, 'one');
    await settleAll(setup, one);
    void one.attachment?.detach('clean');
    await progress(setup);
    await produce(setup, 'a3 b2 c1 a4 c2 b3');
    await remove(setup, 7);
    await nextLeader(setup);
    expect(await lag(setup)).toMatchObject({ lost: 4, unsettled: 2 });
    const two = await consumer(setup, 'two');
    const gap = { type: 'fell-behind', group: '', routeEpoch: 0, firstSequence: 4, lastSequence: 7 };
    expect(two.events).toContainEqual(gap);
    expect(two.contents()).toEqual(['c:2', 'b:3']);
    await settleAll(setup, two);
    await nextLeader(setup);
    expect(await lag(setup)).toMatchObject({ lost: 4, unsettled: 0 });
  });

  it('counts what was in flight and is gone when the leader changes', async () => {
    const setup = await subscribed();
    await produce(setup, 'a1 b1 a2 c1 b2');
    const one = await consumer(setup, 'one');
    for (const message of one.open.filter(({ content }) => content !== 'a:1' && content !== 'b:2'))
      if (message.content !== 'a:2') one.ack(message);
    await progress(setup);
    await remove(setup, 4);
    await nextLeader(setup);
    await pass(setup, 2_100);
    const two = await consumer(setup, 'two');
    // a1 and a2 are gone. b1 and c1 were settled before.
    expect(two.contents()).toEqual(['b:2']);
    expect(await lag(setup)).toMatchObject({ lost: 2, unsettled: 1 });
    await settleAll(setup, two);
    expect(await lag(setup)).toMatchObject({ lost: 2, unsettled: 0 });
  });

  it('keeps what a rewind or a pin needs that is accepted and not applied', async () => {
    const setup = await subscribed({ retainUnread: true });
    await produce(setup, 'a1 a2');
    await produce(setup, 'b1');
    closeFirstSegment(setup, 1);
    const one = await consumer(setup, 'one');
    one.ackAll();
    await progress(setup);
    const { administration } = setup.partition;
    const retained = async (back: () => Promise<unknown>): Promise<number> => {
      const done = back();
      setup.shard.confirmReads();
      await settle();
      setup.clock.advance(10_000);
      await turn(setup);
      await done;
      return setup.partition.lowWatermark;
    };
    const deadline = setup.clock.time + 60_000;
    const rewind = { type: 'rewind', sequence: 1, who: '', why: '' } as const;
    const id = 1 as SubscriptionId;
    expect(await retained(() => administration.act(id, 'a', rewind, deadline))).toBe(0);
    one.ackAll();
    const start = { kind: 0, offset: 0, time: 0 };
    setup.definitions.change(1, { generation: 2 });
    const pin = { type: 'pin', operation: 2, subscription: id, generation: 2, start } as const;
    expect(await retained(() => administration.changePosition(pin, deadline))).toBe(0);
  });

  it('keeps the segments that it needs, and lets them go when it needs them no more', async () => {
    const setup = await subscribed({ retainUnread: true });
    await produce(setup, 'a1 a2');
    await produce(setup, 'b1');
    closeFirstSegment(setup, 2);
    const retain = async (): Promise<number> => {
      setup.clock.advance(10_000);
      await turn(setup);
      return setup.partition.lowWatermark;
    };
    expect(await retain()).toBe(0);
    const one = await consumer(setup, 'one');
    one.ackAll();
    await turn(setup);
    await progress(setup);
    expect(await retain()).toBe(2);
  });
});
