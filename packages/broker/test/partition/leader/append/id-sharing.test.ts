import { expect, it } from 'vitest';
import { IdSharing } from '../../../../src/partition/leader/append/id-sharing.ts';
import { defaultPartitionConfig as config } from '../../../../src/partition/state/config.ts';

const CALLERS = 64;
const ROUND_TRIP_MILLISECONDS = 8;
/** The default window, and the time until its end is committed. */
const LIFE_SECONDS = 602;

/** Callers in a loop on one group, with the default settings. The tables are only counts. */
function callers({
  repliers = 1,
  replyBytes = 30,
  lifeSeconds = LIFE_SECONDS,
  isTight = false,
  termSeconds = 1e9,
} = {}) {
  let now = 0;
  const ids = { size: 0, movedSize: 0, countOf: () => ids.size };
  const replies = { count: 0, bytes: 0 };
  const pending = { size: 0, next: 0 };
  const options = {
    clock: { now: () => now },
    config,
    memory: { isTight: () => isTight },
    settings: () => ({ idWindowMs: 600_000 }),
    definitions: { subscriptionById: () => ({ steps: true }) },
    state: {
      ids,
      replies,
      subscriptions: { all: () => Array.from({ length: repliers }, (_, id) => ({ id })) },
    },
  };
  let sharing = new IdSharing(options, pending);
  const rates: number[] = [];
  const most = { ids: 0, idsAfterSharing: 0 };
  for (let second = 0; second < 3 * LIFE_SECONDS; second++) {
    if (second % termSeconds === 0) {
      pending.next = 0;
      sharing = new IdSharing(options, pending);
    }
    ids.size -= rates[second - lifeSeconds] ?? 0;
    const before = ids.size;
    while (now < 1_000 * (second + 1)) {
      const shares = sharing.newIdsMax(0) >= CALLERS;
      now += ROUND_TRIP_MILLISECONDS * (shares ? 1 : 1 + CALLERS);
      pending.next += CALLERS;
      ids.size += CALLERS;
      replies.count = ids.size * repliers;
      replies.bytes = replies.count * replyBytes;
      if (shares) most.idsAfterSharing = Math.max(most.idsAfterSharing, ids.size);
    }
    most.ids = Math.max(most.ids, ids.size);
    rates.push(ids.size - before);
  }
  const overTenSeconds = rates
    .slice(10)
    .map((_, at) => rates.slice(at, at + 10).reduce((a, b) => a + b) / 10);
  return { ...most, lowestRate: Math.min(...overTenSeconds) };
}

it.each([{}, { termSeconds: 45 }])('gives callers a steady rate over several windows: %j', (options) => {
  const { ids, lowestRate } = callers(options);
  expect(lowestRate).toBeGreaterThan(2_200);
  expect(ids).toBeLessThan(config.sharedIdsMax);
});

it('shares up to the allowance and no further if ids stay', () => {
  expect(callers({ lifeSeconds: 1e9 }).idsAfterSharing).toBe(config.sharedIdsMax);
});

it('keeps large replies within half of their limit', () => {
  const { ids, lowestRate } = callers({ replyBytes: 1_000 });
  expect(ids * 1_000).toBeLessThan(config.replyBytesMax / 2);
  expect(lowestRate).toBeGreaterThan(600);
});

it.each([
  { repliers: 2, replyBytes: 30 },
  { repliers: 5, replyBytes: 0 },
  { repliers: 3, replyBytes: 1_000 },
])('keeps the replies of several subscriptions within their limits: %j', (options) => {
  const replies = callers(options).ids * options.repliers;
  expect(replies).toBeLessThan(config.repliesMax);
  expect(replies * options.replyBytes).toBeLessThan(config.replyBytesMax);
});

it('shares nothing while memory is tight', () => {
  expect(callers({ isTight: true }).idsAfterSharing).toBe(0);
});
