import { GROUP_IDLE_MILLISECONDS_MIN, type TopicSettings } from '@seriatim/protocol';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { GroupExpiry } from '../../../../src/partition/leader/expiry/group-expiry.ts';
import { BackgroundPace } from '../../../../src/runtime/background-pace.ts';
import { timeSlices } from '../../../../src/runtime/time-slices.ts';
import { batch } from '../../batches.ts';
import type { Setup } from '../../setup.ts';
import {
  answered,
  awake,
  deadline,
  IDLE,
  pass,
  proposeSleep,
  send,
  sleep,
  subscribe,
  TTL,
  withGroups,
} from '../../sleep/sleeping.ts';
import { consumer, pass as jump, nextLeader } from '../dispatch/subscribed.ts';

describe('an idle group', () => {
  it('sleeps after its time, and only then loses its route', async () => {
    const setup = await withGroups('a');
    await pass(setup, TTL - 200);
    await proposeSleep(setup);
    await pass(setup, 200, false);
    expect(setup.removedRoutes).toEqual([]);
    await pass(setup, 200);
    expect(setup.removedRoutes.map(({ name, epoch }) => `${Buffer.from(name)}@${epoch}`)).toEqual(['a@1']);
    expect([setup.partition.groupCount(), setup.partition.sleepingCount()]).toEqual([0, 1]);
  });

  it('stays awake until the clock is trusted', async () => {
    const setup = await withGroups('a');
    setup.clockTrusted = false;
    const { proposed } = setup.shard;
    await pass(setup, IDLE);
    expect(setup.shard.proposed).toBe(proposed);
    setup.clockTrusted = true;
    await sleep(setup);
  });

  it('is explained as kept while it is unread', async () => {
    const setup = await withGroups('a');
    await subscribe(setup);
    await pass(setup, IDLE);
    const keptBy = async (): Promise<string | undefined> => {
      const asked = setup.partition.administration.explain(1 as SubscriptionId, 'a', deadline(setup));
      return (await answered(setup, asked)).memory?.keptBy;
    };
    expect(await keptBy()).toBe('unread');
    const reader = await consumer(setup, 'reader');
    for (const message of [...reader.open]) reader.ack(message);
    await pass(setup, IDLE);
    expect(await keptBy()).toBe('');
  });

  it.each(['parked', 'leased', 'unread'])('stays awake while it is %s', async (state) => {
    const setup = await withGroups('ab');
    await subscribe(setup);
    const reader = await consumer(setup, 'reader', state === 'unread' ? 1 : 2);
    for (const message of [...reader.open]) {
      if (message.content === 'a:x') reader.ack(message);
      else if (state === 'parked') reader.reject(message);
    }
    await pass(setup, 2 * IDLE);
    expect(awake(setup, 'ab')).toBe('b');
  });
});

describe('a clean-up whose term ends', () => {
  it.each([1, 2, 3, 4])(
    'survives if the next leader puts a woken group to sleep during rest %i',
    async (rest) => {
      // With the last offset 0, the group would look unchanged when it has left memory.
      const setup = await withGroups('aa');
      await sleep(setup);
      await send(setup, { group: 'a' });
      const rounds = vi.spyOn(GroupExpiry.prototype, 'runRound');
      onTestFinished(() => rounds.mockRestore());
      const slices = timeSlices(setup.clock, 'background');
      const resting: (() => void)[] = [];
      let rests = 0;
      Object.defineProperty(slices, 'over', { value: true });
      slices.next = () => new Promise((resume) => (++rests === rest ? resting.push(resume) : resume()));
      await pass(setup, IDLE);
      expect([resting.length, awake(setup, 'a')]).toEqual([1, 'a']);
      const round = rounds.mock.results.at(-1)?.value;

      await nextLeader(setup);
      await sleep(setup);
      resting[0]?.();
      await expect(round).rejects.toMatchObject({ name: 'ScopeEnded' });
      await pass(setup, 10);
      expect(setup.partition.sleepingCount()).toBe(1);
    },
  );
});

describe('many idle groups', () => {
  const GROUPS = 600;

  /** Returns the sizes of the sleep commands. Background work that rests never goes on. */
  async function commandsWith(pacing: 'none' | 'short rests' | 'endless rest', groupsMax = 2 * GROUPS) {
    const setup = await withGroups('', { routeCount: () => GROUPS }, { groupsMax });
    const runs = Array.from({ length: GROUPS }, (_, at) => ({ group: `g${at}`, values: [':x'] }));
    await answered(setup, setup.partition.append(batch(runs, { id: 0, epoch: 0 }), deadline(setup)));
    const sizes: number[] = [];
    setup.partition.state.listen({ slept: ({ records }) => sizes.push(records.length) });
    class Pace extends BackgroundPace {
      override get isNeeded(): boolean {
        return pacing !== 'none';
      }
      override rest(_milliseconds: number, resume: () => void): void {
        if (pacing !== 'endless rest') resume();
      }
    }
    timeSlices(setup.clock, 'background').pace = new Pace(setup.clock);
    await pass(setup, IDLE);
    return sizes;
  }

  it('sleep in smaller commands while background work is paced', async () => {
    expect(await commandsWith('none')).toEqual([512, 88]);
    expect(await commandsWith('short rests')).toEqual([256, 256, 88]);
  });

  it('count as a heavy load while they come into memory', async () => {
    const setup = await withGroups('');
    const pace = new BackgroundPace(setup.clock);
    timeSlices(setup.clock, 'background').pace = pace;
    const isPacedAfter = async (groups: number): Promise<boolean> => {
      const runs = Array.from({ length: groups }, (_, at) => ({ group: `g${at}`, values: [':x'] }));
      await answered(setup, setup.partition.append(batch(runs, { id: 0, epoch: 0 }), deadline(setup)));
      const { isNeeded } = pace;
      await pass(setup, 1_000);
      return isNeeded;
    };
    expect([await isPacedAfter(1), await isPacedAfter(2_000), await isPacedAfter(2_000)]).toEqual([
      true,
      false,
      true,
    ]);
  });

  it.each([
    { led: 8, charged: 3 },
    { led: 4, charged: 6 },
    { led: 1, charged: 9 },
  ])('rest for the commands of other leaders too: %o', async ({ led, charged }) => {
    const setup = await withGroups('a', { partitionCount: () => 8, ledCount: () => led });
    const charges: number[] = [];
    timeSlices(setup.clock, 'background').charge = (milliseconds) => void charges.push(milliseconds);
    const propose = setup.shard.propose.bind(setup.shard);
    setup.shard.propose = (...proposal) => {
      setup.clock.time++;
      return propose(...proposal);
    };
    await sleep(setup);
    expect(charges).toEqual([charged]);
  });

  it('wait for a rest, but not in a nearly full topic', async () => {
    expect(await commandsWith('endless rest')).toEqual([]);
    expect(await commandsWith('endless rest', GROUPS)).toEqual([512, 88]);
  });
});

describe('a nearly full topic', () => {
  const GROUPS = 'abcdefgh';

  /** Group `a` was both the first and the last to get a message. */
  async function filled(settings: Partial<TopicSettings> = {}): Promise<Setup> {
    let setup: Setup | undefined;
    const count = (): number => setup?.partition.groupCount() ?? 0;
    const services = {
      routeCount: count,
      routeEpochOf: () => 1,
      routes: { partition: 0, count, list: () => [] },
    };
    setup = await withGroups(`${GROUPS}a`, services, { groupTtlMs: 86_400_000, groupsMax: 9, ...settings });
    await pass(setup, IDLE);
    expect(awake(setup, GROUPS)).toBe(GROUPS);
    setup.settings = { ...setup.settings, groupsMax: 8 };
    await pass(setup, IDLE);
    return setup;
  }

  it('puts the longest idle groups to sleep early', async () => {
    expect(awake(await filled(), GROUPS)).toBe('adefgh');
  });

  it.each([{ retentionMs: 60_000 }, { retentionBytes: 1e9 }])(
    'keeps young groups awake for retries with %o',
    async (retention) => {
      const setup = await filled(retention);
      expect(awake(setup, GROUPS)).toBe(GROUPS);
      await jump(setup, GROUP_IDLE_MILLISECONDS_MIN);
      await pass(setup, IDLE);
      expect(awake(setup, GROUPS)).toBe('adefgh');
    },
  );

  it('delays a shortened retention while young groups sleep', async () => {
    const setup = await filled();
    const { appliedIndex: lastIndex, nextOffset } = setup.partition.state;
    const lastTimestamp = setup.clock.wall;
    setup.source.list = [
      {
        lastIndex,
        nextOffset,
        lastTimestamp,
        bytes: 100,
        closed: true,
        endOfOlder: (time) => (time > lastTimestamp ? nextOffset : 0),
      },
    ];
    setup.settings = { ...setup.settings, retentionMs: 1_000 };
    await pass(setup, 25_000);
    expect(setup.partition.lowWatermark).toBe(0);
    await jump(setup, GROUP_IDLE_MILLISECONDS_MIN);
    await pass(setup, 25_000);
    expect(setup.partition.lowWatermark).toBe(nextOffset);
  });
});
