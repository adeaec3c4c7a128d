import { describe, expect, it } from 'vitest';
import { Random } from '../../../../../testkit/src/simulation/random.ts';
import type { FakeConsumer } from '../dispatch/fake-consumer.ts';
import { consumer, nextLeader, pass, produce, progress, restart } from '../dispatch/subscribed.ts';
import { MovingTopic } from '../moves/moving-topic.ts';
import {
  act,
  checked,
  drain,
  ID,
  leave,
  limit,
  parked,
  RETENTION,
  reject,
  totals,
  waiting,
  withSegments,
} from './retained.ts';

const HOUR = 3_600_000;
const EXPIRING = { retainUnread: false, expireAfterMilliseconds: HOUR };

const gaps = ({ events }: FakeConsumer): string[] =>
  events.flatMap((one) =>
    one.type === 'fell-behind' ? `${one.group}${one.firstSequence}-${one.lastSequence}` : [],
  );

describe('with an expiry of an hour', () => {
  it('lost is exact without a consumer, and the next one hears of it', async () => {
    const setup = await waiting(EXPIRING);
    limit(setup, { retentionMs: RETENTION });
    await produce(setup, 'a1 b1 a2');
    await checked(setup, HOUR / 2);
    await produce(setup, 'a3 c1');
    expect(await totals(setup)).toEqual({ lost: 0, unsettled: 5 });
    await checked(setup, HOUR / 2);
    expect(await totals(setup)).toEqual({ lost: 3, unsettled: 2 });
    const one = await consumer(setup, 'one');
    await drain(setup, one);
    expect([one.contents(), gaps(one)]).toEqual([['a:3', 'c:1'], ['1-3']]);
    expect(await totals(setup)).toEqual({ lost: 3, unsettled: 0 });
  });

  it('a parked group continues by itself after its expired messages', async () => {
    const setup = await parked(EXPIRING);
    limit(setup, { retentionMs: RETENTION });
    const one = await consumer(setup, 'two');
    await checked(setup, HOUR / 2);
    await produce(setup, 'b4 c2');
    await drain(setup, one);
    await checked(setup, HOUR / 2);
    await drain(setup, one);
    expect([one.contents(), gaps(one)]).toEqual([['c:2', 'b:4'], ['b2-3']]);
    expect(await totals(setup)).toEqual({ lost: 2, unsettled: 0 });
    expect(setup.partition.state.subscriptions.get(ID)?.rows.parked).toBe(0);
  });

  it('a parked group stays parked while its head is stored', async () => {
    const setup = await waiting(EXPIRING);
    limit(setup, { retentionMs: RETENTION });
    const one = await consumer(setup, 'one');
    await produce(setup, 'b1 a1');
    await drain(setup, one);
    await checked(setup, 2 * RETENTION);
    await produce(setup, 'b2');
    reject(one, 'b:2');
    expect(await checked(setup, 2 * RETENTION)).toBe(2);
    expect([one.open, await totals(setup)]).toEqual([[], { lost: 0, unsettled: 1 }]);
  });

  it.each(['paused', 'retrying'])('lost is exact while many groups are %s', async (state) => {
    const setup = await waiting(EXPIRING);
    limit(setup, { retentionMs: RETENTION });
    const groups = [...'abcdefgh'];
    const all = (value: number): string => groups.map((group) => group + value).join(' ');
    const one = await consumer(setup, 'one');
    await produce(setup, all(1));
    for (const message of [...one.open]) one.nack(message, 1.5 * HOUR);
    await progress(setup);
    if (state === 'paused') for (const group of groups) await act(setup, group, 'pause');
    await checked(setup, 0.75 * HOUR);
    await produce(setup, `${all(2)} z1 z2 z3 z4 z5 z6 z7 z8 z9`);
    await drain(setup, one);
    await leave(setup, one);
    await checked(setup, 0.5 * HOUR);
    expect(await totals(setup)).toEqual({ lost: 8, unsettled: 8 });
    await nextLeader(setup);
    expect(await totals(setup)).toEqual({ lost: 8, unsettled: 8 });
    const two = await consumer(setup, 'two');
    if (state === 'paused') for (const group of groups) await act(setup, group, 'resume');
    await pass(setup, 0.3 * HOUR);
    await drain(setup, two);
    expect(two.all.map(({ content, attempts }) => `${content}/${attempts}`).sort()).toEqual(
      groups.map((group) => `${group}:2/1`),
    );
    expect(gaps(two).sort()).toEqual(groups.map((group) => `${group}1-1`));
    expect(await totals(setup)).toEqual({ lost: 8, unsettled: 0 });
  });

  it.each(['holds', 'has parked'])(
    'a moved group keeps its order if a consumer %s its expired stay',
    async (how) => {
      const topic = await MovingTopic.create(2);
      for (const setup of topic.partitions) {
        setup.definitions.change(ID, { ...EXPIRING, leaseMilliseconds: 1e10 });
        withSegments(setup);
        limit(setup, { retentionMs: RETENTION });
      }
      await topic.send('g', [':1', ':2']);
      const from = topic.route('g').partition;
      const old = await topic.attach(from, 'old');
      if (how === 'has parked') reject(old, 'g:1');
      await topic.move('g', 1 - from);
      await topic.pass(0.75 * HOUR);
      await topic.send('g', [':3']);
      const later = await topic.attach(1 - from, 'new');
      await topic.pass(1_000);
      expect(later.contents()).toEqual([]);
      for (const milliseconds of [0.5 * HOUR, 10_000, 1_000, 1_000]) await topic.pass(milliseconds);
      expect(topic.at(from).partition.lowWatermark).toBe(2);
      if (how === 'holds') expect(later.contents()).toEqual([]);
      old.ackAll();
      for (let asks = 0; asks < 2; asks++) await topic.pass(1_000);
      expect([later.contents(), gaps(old)]).toEqual([['g:3'], how === 'holds' ? [] : ['g1-2']]);
    },
  );
});

it.each([HOUR, 0])(
  'at random, with an expiry of %i ms, retention and lost follow the rule',
  async (expiry) => {
    for (let seed = 1; seed <= 6; seed++) {
      const random = new Random(seed);
      const below = (end: number): number => random.below(end);
      const setup = await waiting(expiry === 0 ? {} : EXPIRING);
      limit(setup, { retentionMs: RETENTION });
      const messages: { time: number; isSettled: boolean }[] = [];
      for (let step = 0; step < 25; step++) {
        const words = Array.from({ length: 1 + below(4) }, () => `${'abcde'[below(5)]}0`);
        messages.push(...words.map(() => ({ time: setup.clock.wall, isSettled: false })));
        await produce(setup, words.join(' '));
        if (below(3) > 0) {
          const one = await consumer(setup, `at ${step}`, 1 + below(6));
          for (let next = one.open[0]; next !== undefined; next = one.open[0]) {
            const choice = below(8);
            if (choice === 0) one.reject(next);
            else if (choice === 1) one.postpone(next, below(2 * HOUR));
            else one.ack(next);
            Object.assign(messages[next.offset] ?? {}, { isSettled: choice > 1 });
          }
          await leave(setup, one);
        }
        const type = ['pause', 'resume', 'retry'][below(5)];
        // Many of these are refused, because the group is in another state.
        if (type !== undefined) await act(setup, words[0]?.[0] ?? '', type).catch(() => {});
        if (below(6) === 0) await restart(setup);
        await pass(setup, [0, 2 * RETENTION, 0.4 * HOUR][below(3)] ?? 0);
        const low = await checked(setup);
        const age = (time: number): number => setup.clock.wall - time;
        const stays = ({ time, isSettled }: (typeof messages)[number]): boolean =>
          age(time) <= (isSettled ? RETENTION : expiry || Number.POSITIVE_INFINITY);
        const open = (some: typeof messages): number => some.filter(({ isSettled }) => !isSettled).length;
        expect({ low, ...(await totals(setup)) }, `seed ${seed}, step ${step}`).toEqual({
          low: messages.some(stays) ? messages.findIndex(stays) : messages.length,
          lost: open(messages.slice(0, low)),
          unsettled: open(messages.slice(low)),
        });
      }
    }
  },
  30_000,
);
