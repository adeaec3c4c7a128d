/**
 * `npm run soak -- failover`: every scenario at full length, with its figures. Exit 0 only if
 * nothing was wrong and every bound held. `npm run soak -- failover '100 kills'` runs only the
 * scenarios whose name contains this text.
 */

import { TEST_SEED } from '../../../scripts/lib/test-seed.mjs';
import { cutOff, frozen, killed, leaderless, lostAnswers, type Outcome, pauses } from './scenarios.ts';

const ROUNDS = 200;
const SECONDS = 120;
const seed = TEST_SEED;

interface Act {
  readonly name: string;
  readonly play: () => Promise<Outcome>;
  readonly holds: (figures: Outcome['figures']) => boolean;
}

const acts: readonly Act[] = [
  {
    name: 'one partition without a leader, 10,000 groups (the others keep 80 % of their rate)',
    play: () => leaderless(8),
    holds: ({ ratio = 0 }) => ratio >= 0.8,
  },
  {
    name: 'the client cut off from one leader (at most 2,000 ms, the leader stays)',
    play: cutOff,
    holds: ({ gapMilliseconds = Infinity, leaderMoved }) => gapMilliseconds <= 2_000 && leaderMoved === 0,
  },
  {
    name: 'a frozen leader (at most 3,000 ms)',
    play: frozen,
    holds: ({ gapMilliseconds = Infinity }) => gapMilliseconds <= 3_000,
  },
  {
    name: `a leader killed every 5 s for ${SECONDS} s, 1,000 groups`,
    play: () => killed(SECONDS),
    holds: ({ worstGapMilliseconds = Infinity }) => worstGapMilliseconds <= 3_000,
  },
  {
    name: '100 kills (the longest pause: p50 below 200 ms, p99 below 400 ms)',
    play: () => pauses(100),
    holds: ({ p50 = Infinity, p99 = Infinity }) => p50 < 200 && p99 < 400,
  },
  {
    name: `${ROUNDS} rounds of lost answers, seed ${seed}`,
    play: () => lostAnswers(ROUNDS, seed),
    holds: () => true,
  },
];

const chosen = acts.filter(({ name }) => name.includes(process.argv[2] ?? ''));
if (chosen.length === 0) throw new Error(`no scenario has "${process.argv[2]}" in its name`);
for (const { name, play, holds } of chosen) {
  const { figures, wrong } = await play();
  const held = wrong.length === 0 && holds(figures);
  console.log(`${held ? 'held' : 'DID NOT HOLD'}: ${name}: ${JSON.stringify(figures)}`);
  for (const one of wrong.slice(0, 20)) console.error(`  ${one}`);
  if (!held) process.exitCode = 1;
}
