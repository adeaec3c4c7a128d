import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import type { GroupAction, SubscriptionId } from '../../../../src/contracts/subscription.ts';
import type { SubscriptionLimits } from '../../../../src/partition/leader/dispatch/limits.ts';
import type { ReplicaDispatch } from '../../../../src/partition/replica-dispatch.ts';
import type { Setup } from '../../setup.ts';
import { store } from '../append/appending.ts';
import { type FakeConsumer, groupOf } from './fake-consumer.ts';
import { consumer, pass, produce, remove, subscribed, turn } from './subscribed.ts';

const ID = 1 as SubscriptionId;
const ACTOR = { who: 'me', why: 'a test' };
const RETRY: GroupAction = { ...ACTOR, type: 'retry', headSequence: 0 };
const GROUPS = Array.from({ length: 60 }, (_, number) => `g${number}`);
const SEQUENCES = [1, 2, 3, 4, 5];
const MESSAGES = GROUPS.length * SEQUENCES.length;
/** Each round of messages fills four entries. The steps mix the groups differently each time. */
const STEPS = [1, 7, 11, 13, 17];
const ENTRY_GROUPS = 15;

/** A log on disk, and a consumer that holds all its messages. Reads are counted from here on. */
async function delivered(limits: Partial<SubscriptionLimits> = {}) {
  const setup = await subscribed({}, { deliveryBytesMax: 500, ...limits }, { tailBytesMax: 1 });
  for (const [round, step] of STEPS.entries()) {
    const runs = GROUPS.map((_, at) => ({
      group: `g${(at * step) % GROUPS.length}`,
      values: [`:${round + 1}`],
    }));
    for (let from = 0; from < runs.length; from += ENTRY_GROUPS)
      await store(setup, runs.slice(from, from + ENTRY_GROUPS), { id: 0, epoch: 0 });
  }
  const logBytes = (await setup.source.read(0, Number.POSITIVE_INFINITY, null)).entries.reduce(
    (sum, { data }) => sum + data.length,
    0,
  );
  const one = await consumer(setup, 'one', 10 * MESSAGES);
  while (one.all.length < MESSAGES) await turn(setup);
  const heads = one.all.splice(0).filter(({ sequence }) => sequence === 1);
  setup.source.bytesRead = 0;
  return { setup, one, heads, passes: () => setup.source.bytesRead / logBytes };
}

async function parked(limits: Partial<SubscriptionLimits> = {}) {
  const scene = await delivered(limits);
  for (const head of scene.heads) scene.one.reject(head);
  await pass(scene.setup, 10);
  return scene;
}

async function act(setup: Setup, group: string, action: GroupAction): Promise<void> {
  const asked = setup.partition.administration.act(ID, group, action, setup.clock.time + 1_000);
  for (let round = 0; round < 3; round++) await turn(setup);
  await asked;
}

/** Acknowledges everything, and expects each message once, in the order of its group. */
async function expectAll(setup: Setup, one: FakeConsumer): Promise<void> {
  for (let round = 0; round < 1_000 && one.all.length < MESSAGES; round++) {
    one.grant(one.open.length);
    one.ackAll();
    await pass(setup, 10);
  }
  const sorted = one.all.toSorted((a, b) => GROUPS.indexOf(groupOf(a)) - GROUPS.indexOf(groupOf(b)));
  expect(sorted.map(({ content }) => content)).toEqual(
    GROUPS.flatMap((group) => SEQUENCES.map((sequence) => `${group}:${sequence}`)),
  );
}

const keptBytes = ({ partition }: Setup): number | undefined =>
  (partition.dispatch as ReplicaDispatch).dispatcher(ID)?.kept.bytes;

describe('groups share one pass over the log', () => {
  it('when an operator lists them, and retries one after the other', async () => {
    const { setup, one, heads, passes } = await parked();
    const listed = setup.partition.administration.parked(ID, null, setup.clock.time + 1_000);
    for (const _ of GROUPS) await turn(setup);
    expect((await listed).map(({ headOffset }) => headOffset)).toEqual(heads.map(({ offset }) => offset));
    for (const group of GROUPS) await act(setup, group, RETRY);
    await expectAll(setup, one);
    expect(passes()).toBeLessThanOrEqual(1);
  });

  it('when an operator retries them all at once', async () => {
    const { setup, one, passes } = await parked();
    const { administration } = setup.partition;
    const asked = GROUPS.map((group) => administration.act(ID, group, RETRY, setup.clock.time + 60_000));
    await expectAll(setup, one);
    await Promise.all(asked);
    expect(passes()).toBeLessThanOrEqual(1);
  });

  it('when their back-offs end at different times', async () => {
    const { setup, one, heads, passes } = await delivered();
    for (const [at, head] of heads.entries()) one.nack(head, 50 * (at + 1));
    await expectAll(setup, one);
    expect(passes()).toBeLessThanOrEqual(1);
  });

  it('when their consumer has died, and another one takes a few at a time', async () => {
    const { setup, one, passes } = await delivered();
    void one.attachment?.detach('broken');
    await pass(setup, 2_100);
    await expectAll(setup, await consumer(setup, 'other', 3));
    expect(passes()).toBeLessThanOrEqual(1);
  });

  it('when they were rewound', async () => {
    const { setup, one, passes } = await delivered();
    one.ackAll();
    void one.attachment?.detach('clean');
    await pass(setup, 10);
    for (const group of GROUPS) await act(setup, group, { ...ACTOR, type: 'rewind', sequence: 1 });
    setup.source.bytesRead = 0;
    await expectAll(setup, await consumer(setup, 'other', 3));
    expect(passes()).toBeLessThanOrEqual(1);
  });
});

describe('kept runs', () => {
  it('stay within their limit, and the groups that come next stay longest', async () => {
    // A third of the runs fit.
    const keptBytesMax = 33_000;
    const { setup, one, passes } = await parked({ keptBytesMax });
    for (const group of GROUPS) {
      await act(setup, group, RETRY);
      one.ackAll();
      expect(keptBytes(setup)).toBeLessThanOrEqual(keptBytesMax);
    }
    await expectAll(setup, one);
    expect(passes()).toBeLessThanOrEqual(5);
  });

  it('are dropped after a minute without a read', async () => {
    const { setup, one } = await parked();
    await act(setup, 'g0', RETRY);
    one.ackAll();
    expect(keptBytes(setup)).toBeGreaterThan(0);
    await pass(setup, 60_000);
    expect(keptBytes(setup)).toBe(0);
  });

  it('are not delivered after retention has removed their messages', async () => {
    const { setup, one } = await parked();
    await act(setup, 'g0', RETRY);
    await remove(setup, GROUPS.length);
    await act(setup, 'g1', RETRY);
    const sequences = one.all.filter((message) => groupOf(message) === 'g1').map(({ sequence }) => sequence);
    expect(sequences).toEqual([2, 3, 4, 5]);
  });

  it('let other groups go on while one read hangs', async () => {
    const { setup, one, heads } = await delivered();
    vi.spyOn(setup.source, 'read').mockReturnValueOnce(new Promise(() => {}));
    for (const head of heads.slice(0, 2)) one.nack(head);
    await turn(setup);
    await pass(setup, 100);
    expect(one.contents()[0]).toBe('g1:1');
  });

  it.each([1, 3])('let a group and %i lists of parked groups take turns at the disk', async (lists) => {
    // Nothing is kept, so each head needs a read.
    const { setup, one, heads } = await delivered({ keptBytesMax: 1 });
    const { clock, partition, source } = setup;
    for (const head of heads.slice(1)) one.reject(head);
    await pass(setup, 10);
    const read = source.read.bind(source);
    const readers: (number | null)[] = [];
    vi.spyOn(source, 'read').mockImplementation((offset, bytesMax, group) => {
      readers.push(group);
      return new Promise((resolve) => clock.after(10, () => resolve(read(offset, bytesMax, group))));
    });
    for (let list = 0; list < lists; list++)
      void partition.administration.parked(ID, null, clock.time + 60_000);
    await turn(setup);
    for (const head of heads.slice(0, 1)) one.nack(head);
    for (let step = 0; step < 5; step++) {
      clock.advance(10);
      // As in a real process, all microtasks run before the callbacks of `soon`.
      await setImmediate();
      await turn(setup);
    }
    expect(readers.map((group) => (group === 0 ? 'g0' : 'list')).join(' ')).toBe('list g0 list g0 list g0');
    expect(one.contents()[0]).toBe('g0:1');
  });

  it('do not make a group read entry by entry up to a run that is far ahead', async () => {
    const setup = await subscribed({}, {}, { tailBytesMax: 1 });
    const early = Array.from({ length: 100 }, (_, at) => `a${at + 1}`);
    for (const words of [...early, 'a101 b1', 'c1']) await produce(setup, words);
    const one = await consumer(setup, 'one');
    for (const message of one.all.splice(0)) if (message.sequence === 1) one.reject(message);
    await pass(setup, 10);
    await act(setup, 'b', RETRY);
    expect(keptBytes(setup)).toBeGreaterThan(0);
    setup.source.groupReads = 0;
    await act(setup, 'a', RETRY);
    // One read for the head, and one for the messages.
    expect(setup.source.groupReads).toBe(2);
    expect(one.all.filter((message) => groupOf(message) === 'a')).toHaveLength(101);
  });
});
