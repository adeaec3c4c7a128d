import { describe, expect, it } from 'vitest';
import { RETRY_FOREVER } from '../../../../src/contracts/subscription.ts';
import { SPREAD_MILLISECONDS } from '../../../../src/partition/leader/dispatch/suspects.ts';
import type { Setup } from '../../setup.ts';
import { type Delivered, FakeConsumer, groupOf } from './fake-consumer.ts';
import {
  consumer,
  nextLeader,
  pass,
  pin,
  produce,
  progress,
  restart,
  subscribed,
  turn,
} from './subscribed.ts';

/** Longer than a holder is waited for, and than a failed group waits. */
const GONE_MILLISECONDS = 2_100;
const GROUPS = 'abcdefghijklmnopqrstuvwxyz'.split('');

const rowOf = (setup: Setup, group: string) => {
  const { state } = setup.partition;
  const bytes = Buffer.from(group);
  const rows = state.subscriptions.get(1)?.rows;
  const row = rows?.find(state.names.find(bytes, 0, bytes.length) + 1) ?? -1;
  return row < 0 || rows === undefined ? undefined : rows.row(row);
};
const failures = (setup: Setup) => GROUPS.filter((group) => (rowOf(setup, group)?.failures ?? 0) > 0);
const parked = (setup: Setup) => GROUPS.filter((group) => ((rowOf(setup, group)?.flags ?? 0) & 2) !== 0);

/** The process dies. */
async function die(setup: Setup, one: FakeConsumer): Promise<void> {
  void one.attachment?.detach('broken');
  await pass(setup, GONE_MILLISECONDS);
  await progress(setup);
}

/**
 * Handles as the client library does: suspects one at a time and announced, the rest at once. Dies
 * of a message of `poison`: true.
 */
async function handle(setup: Setup, one: FakeConsumer, poison: string): Promise<boolean> {
  for (let round = 0; round < 60; round++) {
    const others = one.open.filter(({ suspect }) => !suspect);
    if (others.some((message) => groupOf(message) === poison)) return true;
    for (const message of others) one.ack(message);
    const suspect = one.open.find((message) => message.suspect);
    if (suspect !== undefined) {
      one.begin(suspect);
      await turn(setup);
      expect(one.events.at(-1)).toMatchObject({ type: 'begun', tokenCounter: suspect.counter });
      if (groupOf(suspect) === poison) return true;
      one.ack(suspect);
    }
    await pass(setup, 10);
  }
  return false;
}

it('blames no message of a consumer that came back without naming its lease', async () => {
  const setup = await subscribed();
  await produce(setup, 'a1');
  const one = await consumer(setup, 'one');
  void one.attach(setup.partition, 1, null);
  await turn(setup);
  await pass(setup, GONE_MILLISECONDS);
  await progress(setup);
  expect(failures(setup)).toEqual([]);
  expect(one.all.map(({ suspect }) => suspect)).toEqual([false, false]);
});

describe('a message that kills its consumers', () => {
  it('is parked after six deaths, and no group that was handed out beside it counts a failure', async () => {
    const setup = await subscribed();
    await produce(setup, GROUPS.map((group) => `${group}1`).join(' '));
    for (let death = 1; death <= 6; death++) {
      expect(parked(setup)).toEqual([]);
      const one = await consumer(setup, `process-${death}`);
      if (death === 1) expect(one.all).toHaveLength(GROUPS.length);
      for (let tries = 0; !(await handle(setup, one, 'k')); tries++) {
        expect(tries).toBeLessThan(20);
        await pass(setup, 1_000);
      }
      await die(setup, one);
      expect(failures(setup)).toEqual(death === 1 ? [] : ['k']);
    }
    expect(parked(setup)).toEqual(['k']);
    const last = await consumer(setup, 'last');
    expect(await handle(setup, last, 'k')).toBe(false);
    expect(setup.partition.state.subscriptions.get(1)).toMatchObject({ done: GROUPS.length - 1 });
  });

  it('is found also by consumers that announce nothing, after more deaths', async () => {
    const setup = await subscribed();
    await produce(setup, GROUPS.map((group) => `${group}1`).join(' '));
    let deaths = 0;
    for (; parked(setup).length === 0; deaths++) {
      expect(deaths).toBeLessThan(15);
      const one = new FakeConsumer(`process-${deaths}`);
      one.announces = false;
      void one.attach(setup.partition);
      await pass(setup, SPREAD_MILLISECONDS);
      for (let round = 0; one.open.every((message) => groupOf(message) !== 'k'); round++) {
        expect(round).toBeLessThan(60);
        one.ackAll();
        await pass(setup, 1_000);
      }
      await die(setup, one);
      expect(failures(setup).filter((group) => group !== 'k')).toEqual([]);
    }
    expect(parked(setup)).toEqual(['k']);
    expect(deaths).toBeGreaterThan(6);
  });

  it('stays the only one to be blamed when leaders change between the deaths', async () => {
    const setup = await subscribed({ maxDeliveries: 2 });
    await produce(setup, 'a1 k1 b1');
    await die(setup, await consumer(setup, 'first'));
    for (const name of ['second', 'third']) {
      await nextLeader(setup);
      await pass(setup, GONE_MILLISECONDS);
      const one = await consumer(setup, name);
      expect(one.all.every(({ suspect }) => suspect)).toBe(true);
      expect(await handle(setup, one, 'k')).toBe(true);
      await die(setup, one);
    }
    expect(parked(setup)).toEqual(['k']);
    expect(failures(setup)).toEqual(['k']);
  });
});

describe('suspects that are tried together', () => {
  it.each([1, 2, 5])(
    'count one failure each and are not parked by it, with %i deliveries at most',
    async (maxDeliveries) => {
      const setup = await subscribed({ maxDeliveries });
      await produce(setup, 'a1 b1 c1 k1');
      await die(setup, await consumer(setup, 'first'));
      const second = await consumer(setup, 'second');
      expect(second.all).toHaveLength(4);
      for (const message of second.all) second.begin(message);
      await die(setup, second);
      expect([failures(setup), parked(setup)]).toEqual([['a', 'b', 'c', 'k'], []]);
      for (let deaths = 2; parked(setup).length === 0; deaths++) {
        expect(deaths).toBeLessThanOrEqual(Math.max(2, maxDeliveries));
        const one = await consumer(setup, `process-${deaths}`);
        while (!(await handle(setup, one, 'k'))) await pass(setup, 1_000);
        await die(setup, one);
      }
      expect(parked(setup)).toEqual(['k']);
    },
  );
});

describe('a head whose consumer survives its failure', () => {
  /** Each attempt has a new consumer, and a leader that knows only what is stored. */
  async function attempts(ends: string, retryForMilliseconds = RETRY_FOREVER): Promise<string> {
    const settings = { maxDeliveries: 100, retryForMilliseconds };
    const setup = await subscribed(settings);
    await produce(setup, 'a1');
    const seen: string[] = [];
    for (const end of ends.split(' ')) {
      await restart(setup);
      await pass(setup, 30_000);
      const one = await consumer(setup, `process-${seen.length}`);
      const [head] = one.open;
      seen.push(`${head.attempts}${head.together ? '?' : head.suspect ? '!' : ''}`);
      if (head.suspect) one.begin(head);
      if (end === 'hang') await pass(setup, 1_000);
      if (end === 'fail' || end === 'hang') one.nack(head, 10_000);
      if (end === 'postpone') one.postpone(head, 10_000);
      await progress(setup);
      await die(setup, one);
    }
    return seen.join(' ');
  }

  // A number is an attempt. "?" marks a suspect that is tried together, and "!" any other.
  it.each([
    ['is no suspect any more', 'die fail fail fail', '1 2? 3 4'],
    ['is tried together until it counts a crash', 'fail die die die', '1 2 3? 4!'],
    ['is excused three times', 'die fail die fail die fail die fail die', '1 2? 3 4? 5 6? 7 8! 9!'],
    ['stays a suspect once it has counted a crash', 'die die fail fail', '1 2? 3! 4!'],
    [
      'is forgiven a crash at its eighth failure',
      `die die${' hang'.repeat(8)}`,
      '1 2? 3! 4! 5! 6! 7! 8! 9! 10',
    ],
    ['is not forgiven if it fails at once', `die die${' fail'.repeat(8)}`, '1 2? 3! 4! 5! 6! 7! 8! 9! 10!'],
    ['starts afresh after a postponement', 'die fail postpone die fail', '1 2? 3 1 2?'],
  ])('%s', async (_, ends, expected) => {
    expect(await attempts(ends)).toBe(expected);
  });

  it('stays a suspect without retryFor', async () => {
    expect(await attempts('fail die fail fail', 0)).toBe('1 2 3! 4!');
  });
});

describe('a group that was handed out to a consumer', () => {
  it('that died has its turn, although the next one has a small credit and there are many other groups', async () => {
    const setup = await subscribed();
    await produce(setup, 'k1');
    await die(setup, await consumer(setup, 'one'));
    await produce(setup, GROUPS.map((group) => `${group}2`).join(' '));
    const two = await consumer(setup, 'two', 1);
    for (let round = 0; round < 5; round++) {
      two.ackAll();
      two.grant(1);
      await pass(setup, 10);
    }
    expect(two.contents()).toContain('k:1');
  });

  it('that died before it handled it comes again marked, with its head only, and is an ordinary one after that', async () => {
    const setup = await subscribed();
    await produce(setup, 'a1 a2 a3');
    await die(setup, await consumer(setup, 'one'));
    const two = await consumer(setup, 'two');
    expect(two.all).toMatchObject([{ content: 'a:1', attempts: 2, suspect: true }]);
    two.ackAll();
    await pass(setup, 10);
    expect(two.contents()).toEqual(['a:1', 'a:2', 'a:3']);
    expect(two.open.map(({ suspect, attempts }) => [suspect, attempts])).toEqual([
      [false, 1],
      [false, 1],
    ]);
  });

  it('that left in order, or lost its stream and resumed, is no suspect', async () => {
    const setup = await subscribed();
    await produce(setup, 'a1');
    const one = await consumer(setup, 'one');
    void one.attachment?.detach('broken');
    void one.attach(setup.partition, 1, one.leases());
    await turn(setup);
    void one.attachment?.detach('clean');
    await turn(setup);
    const two = await consumer(setup, 'two');
    expect(two.all).toMatchObject([{ content: 'a:1', attempts: 1, suspect: false }]);
  });

  it.each([true, false])('that stands still counts no failure for it; announces: %s', async (announces) => {
    const setup = await subscribed({ leaseMilliseconds: 1_000 });
    await produce(setup, 'a1 b1 c1');
    const frozen = new FakeConsumer('frozen');
    frozen.announces = announces;
    void frozen.attach(setup.partition);
    await turn(setup);
    expect(frozen.all).toHaveLength(3);
    for (let seconds = 0; seconds < 30; seconds++) await pass(setup, 1_000);
    expect(frozen.all.length).toBeGreaterThan(10);
    expect([failures(setup), parked(setup)]).toEqual([[], []]);
  });

  it('that stands still while it handles it counts a failure', async () => {
    const setup = await subscribed({ leaseMilliseconds: 1_000 });
    await produce(setup, 'a1 b1');
    await die(setup, await consumer(setup, 'one'));
    const two = await consumer(setup, 'two');
    const [first] = two.all;
    if (first === undefined) throw new Error('nothing came');
    two.begin(first);
    await pass(setup, 1_100);
    await progress(setup);
    expect(failures(setup)).toEqual([groupOf(first)]);
  });

  it('is not blamed when several consumers die at once, but for the one that each of them was handling', async () => {
    const setup = await subscribed();
    await produce(setup, GROUPS.map((group) => `${group}1`).join(' '));
    await die(setup, await consumer(setup, 'first'));
    const three = [
      await consumer(setup, 'x', 5),
      await consumer(setup, 'y', 5),
      await consumer(setup, 'z', 5),
    ];
    const begun = three.slice(0, 2).map((one) => one.all[0] as Delivered);
    three.slice(0, 2).forEach((one, place) => void one.begin(begun[place] as Delivered));
    await turn(setup);
    for (const one of three) void one.attachment?.detach('broken');
    await pass(setup, GONE_MILLISECONDS);
    await progress(setup);
    expect(failures(setup)).toEqual(begun.map(groupOf).sort());
  });
});

/** Makes five suspects that are tried alone, and `x`, which is tried for the first time. */
async function lineUp(): Promise<Setup> {
  const setup = await subscribed();
  await produce(setup, 'a1 b1 c1 d1 e1');
  await die(setup, await consumer(setup, 'first'));
  const second = await consumer(setup, 'second');
  for (const message of second.open) second.begin(message);
  await turn(setup);
  await produce(setup, 'x1');
  await die(setup, second);
  await pass(setup, GONE_MILLISECONDS);
  return setup;
}

it('serves the consumers in turn while suspects wait in line', async () => {
  const setup = await lineUp();
  const both = [await consumer(setup, 'one'), await consumer(setup, 'two')];
  for (const group of 'klmnopqrstuv') await produce(setup, `${group}1`);
  expect(both.map(({ all }) => all.filter(({ suspect }) => !suspect).length)).toEqual([6, 6]);
});

it("takes a suspect out of the line after an operator's retry", async () => {
  const setup = await lineUp();
  const one = await consumer(setup, 'one');
  const waiting = [...'abcde'].findLast((group) => !one.all.map(groupOf).includes(group)) as string;
  const retry = { type: 'retry', headSequence: 1, withRetrying: true, anyWaiting: true, who: '', why: '' };
  await Promise.all([
    setup.partition.administration.act(1, waiting, retry, setup.clock.time + 1_000),
    turn(setup),
  ]);
  await pass(setup, 10);
  expect(one.all.map(groupOf)).toContain(waiting);
});

it('gives a consumer two suspects that are tried alone, in turn, and other suspects beside them', async () => {
  const setup = await lineUp();
  await produce(setup, 'y1');
  await die(setup, await consumer(setup, 'third'));
  const fourth = await consumer(setup, 'fourth');
  const alone = (one: FakeConsumer) => one.open.filter(({ attempts }) => attempts > 2);
  const others = fourth.open.filter(({ attempts }) => attempts === 2);
  expect([alone(fourth).length, others.map(groupOf).sort()]).toEqual([2, ['x', 'y']]);
  const fifth = await consumer(setup, 'fifth');
  expect(alone(fifth)).toHaveLength(2);
  fifth.ack(alone(fifth)[0]);
  await pass(setup, 10);
  expect(new Set([...fourth.all, ...fifth.all].map(groupOf))).toEqual(new Set('abcdexy'));
});

describe('a suspect whose holder has no credit left when the suspect is read', () => {
  it('comes when the holder has credit again, although others needed the memory meanwhile', async () => {
    const setup = await subscribed({}, { readAheadBytesMax: 10 });
    await produce(setup, 'a1 a2 a3 a4 a5 a6');
    await die(setup, await consumer(setup, 'first'));
    await produce(setup, 'x1 y1');
    const holder = await consumer(setup, 'holder', 1);
    expect(holder.contents()).toEqual(['x:1']);
    const other = await consumer(setup, 'other');
    await produce(setup, 'b1 c1 d1');
    expect(other.contents()).toEqual(['y:1', 'b:1', 'c:1', 'd:1']);
    holder.ackAll();
    holder.grant(1);
    await turn(setup);
    expect(holder.contents()).toEqual(['x:1', 'a:1']);
  });
});

describe('a consumer that has a suspect when the subscription is reset', () => {
  it('may have another one afterwards', async () => {
    const setup = await subscribed();
    await produce(setup, 'a1');
    await die(setup, await consumer(setup, 'first'));
    const holder = new FakeConsumer('holder');
    holder.announces = false;
    void holder.attach(setup.partition);
    await turn(setup);
    await pass(setup, SPREAD_MILLISECONDS);
    expect(holder.open).toMatchObject([{ content: 'a:1', suspect: true }]);
    setup.definitions.change(1, { generation: 2 });
    await pin(setup, 1, 2);
    holder.ackAll();
    holder.creditMessages = 0;
    await produce(setup, 'b1');
    await die(setup, await consumer(setup, 'second'));
    holder.grant(10);
    await turn(setup);
    expect(holder.all.at(-1)).toMatchObject({ content: 'b:1', suspect: true });
  });
});
