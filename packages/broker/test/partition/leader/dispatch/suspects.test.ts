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

  it('is found also by consumers that announce nothing', async () => {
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
    }
    expect(parked(setup)).toEqual(['k']);
    expect(deaths).toBe(6);
  });

  it('stays the only one to be blamed when leaders change between the deaths', async () => {
    const setup = await subscribed({ maxDeliveries: 2 });
    await produce(setup, 'a1 k1 b1');
    await die(setup, await consumer(setup, 'first'));
    for (const name of ['second', 'third', 'fourth', 'fifth', 'sixth']) {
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

describe('jobs that outlast each consumer', () => {
  it.each([
    { maxDeliveries: 1 },
    { maxDeliveries: 100 },
    { retryForMilliseconds: 1 },
    { retryForMilliseconds: RETRY_FOREVER },
  ])('run 64, 16, 4, 1 and 1 at once, and park at the sixth death: %o', async (settings) => {
    const setup = await subscribed({ ...settings, backoffMaxMilliseconds: 1_000 });
    await produce(setup, GROUPS.map((group) => `${group}1`).join(' '));
    await die(setup, await consumer(setup, 'first'));
    const most = new Map<number, number>();
    const deaths = new Map(GROUPS.map((group) => [group, 1]));
    for (let round = 0; parked(setup).length === 0; round++) {
      await pass(setup, 1_000);
      const one = await consumer(setup, `process-${round}`);
      expect(one.open.reduce((sum, { weight }) => sum + weight, 0)).toBeLessThanOrEqual(64);
      const counts = one.open.map((message) => deaths.get(groupOf(message)) as number);
      expect(Math.min(...counts)).toBe(Math.min(...deaths.values()));
      for (const count of counts)
        most.set(count, Math.max(most.get(count) ?? 0, counts.filter((other) => other === count).length));
      one.open.forEach((message, at) => {
        one.begin(message);
        deaths.set(groupOf(message), (counts[at] as number) + 1);
      });
      await die(setup, one);
    }
    expect([...most.values()]).toEqual([GROUPS.length, 16, 4, 1, 1]);
    expect(parked(setup).map((group) => deaths.get(group))).toEqual([6]);
  });
});

describe('a head whose consumer survives its failure', () => {
  /** Each attempt has a new consumer, and a leader that knows only what is stored. */
  async function attempts(ends: string, retryForMilliseconds: number): Promise<string> {
    const settings = { maxDeliveries: 100, retryForMilliseconds };
    const setup = await subscribed(settings);
    await produce(setup, 'a1');
    const seen: string[] = [];
    for (const end of ends.split(' ')) {
      await restart(setup);
      await pass(setup, 30_000);
      const one = await consumer(setup, `process-${seen.length}`);
      const [head] = one.open;
      seen.push(`${head.attempts}${head.suspect ? `/${head.weight}` : ''}`);
      if (head.suspect) one.begin(head);
      if (end === 'fail') one.nack(head, 10_000);
      if (end === 'postpone') one.postpone(head, 10_000);
      if (end === 'wait') one.postpone(head, 10_000, '', true);
      await progress(setup);
      await die(setup, one);
    }
    return seen.join(' ');
  }

  // Each item is an attempt. A suspect has its weight after it.
  it.each([
    ['is no suspect any more', 'die fail fail fail', '1 2/1 3 4'],
    ['has its deaths counted after any failures', 'fail die die die', '1 2 3/1 4/4'],
    [
      'counts its deaths from 0',
      'die die die die die fail die die die',
      '1 2/1 3/4 4/16 5/64 6/64 7 8/1 9/4',
    ],
    ['numbers all its attempts', 'die fail '.repeat(5).trim(), '1 2/1 3 4/1 5 6/1 7 8/1 9 10/1'],
    ['is no suspect after a postponement', 'die die wait die die', '1 2/1 3/4 3 4/1'],
    ['starts afresh after one that drops the failures', 'die fail postpone die fail', '1 2/1 3 1 2/1'],
  ])('%s', async (_, ends, expected) => {
    expect([await attempts(ends, RETRY_FOREVER), await attempts(ends, 0)]).toEqual([expected, expected]);
  });

  it('has the whole time for retries, however long ago its consumers died', async () => {
    const setup = await subscribed({ retryForMilliseconds: 10_000 });
    await produce(setup, 'a1');
    for (const name of ['first', 'second']) {
      const one = await consumer(setup, name);
      one.begin(one.open[0]);
      await die(setup, one);
    }
    await pass(setup, 20_000);
    const last = await consumer(setup, 'last');
    last.nack(last.open[0], 0);
    await progress(setup);
    expect([failures(setup), parked(setup)]).toEqual([['a'], []]);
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
    expect(two.open).toMatchObject([{ content: 'a:2', attempts: 1, suspect: false }]);
  });

  it('that died gives the messages that were in flight one by one, because any may be the cause', async () => {
    const setup = await subscribed();
    await produce(setup, 'a1 a2 a3');
    await die(setup, await consumer(setup, 'one'));
    await produce(setup, 'a4 a5');
    const two = await consumer(setup, 'two');
    const portions: string[] = [];
    while (two.open.length > 0) {
      portions.push(two.open.map(({ content }) => content).join(' '));
      two.ackAll();
      await pass(setup, 10);
    }
    expect(portions).toEqual(['a:1', 'a:2', 'a:3', 'a:4 a:5']);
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

/** Gives five groups four deaths, and `x` one. */
async function lineUp(): Promise<Setup> {
  const setup = await subscribed();
  await produce(setup, 'a1 b1 c1 d1 e1');
  await die(setup, await consumer(setup, 'first'));
  for (let round = 0; [...'abcde'].some((group) => rowOf(setup, group)?.failures !== 3); round++) {
    const one = await consumer(setup, `process-${round}`);
    for (const message of one.open) if (message.weight < 64) one.begin(message);
    await die(setup, one);
    await pass(setup, 10_000);
  }
  await produce(setup, 'x1');
  await die(setup, await consumer(setup, 'last'));
  return setup;
}

it('serves the consumers in turn while suspects wait for room', async () => {
  const setup = await lineUp();
  const both = [await consumer(setup, 'one'), await consumer(setup, 'two')];
  for (const group of 'klmnopqrstuv') await produce(setup, `${group}1`);
  expect(both.map(({ all }) => all.filter(({ suspect }) => !suspect).length)).toEqual([6, 6]);
});

it("tries a suspect beside others after an operator's retry", async () => {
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

it('gives the suspects with fewer deaths first, and the others to consumers that have room', async () => {
  const setup = await lineUp();
  const [one, two] = [await consumer(setup, 'one'), await consumer(setup, 'two')];
  const weights = () => [one, two].map(({ open }) => open.map(({ weight }) => weight));
  expect(weights()).toEqual([[1], [64]]);
  one.ackAll();
  await pass(setup, 10);
  expect(weights()).toEqual([[64], [64]]);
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
