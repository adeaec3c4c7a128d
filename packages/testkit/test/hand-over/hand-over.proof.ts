/** A planned hand-over repeats nothing, loses no failure or postponement, and ends no lease. */
import { describe, expect, it } from 'vitest';
import { seeds } from '../support/seeds.ts';
import { type HandOverPlan, HandOverRun } from './hand-over-run.ts';
import { MEMBERS } from './members.ts';

const TROUBLE = { troublePart: 0.15 };

const PLANS: Record<string, Omit<HandOverPlan, 'member'>> = {
  'handlers succeed': { handOvers: 15, pauseMilliseconds: 200 },
  'handlers fail and postpone': { handOvers: 15, pauseMilliseconds: 200, ...TROUBLE },
  'members stop at the hand-over': {
    handOvers: 15,
    pauseMilliseconds: 200,
    replacesMembers: true,
    ...TROUBLE,
  },
  'hand-overs follow each other at once': { handOvers: 80, pauseMilliseconds: 25, ...TROUBLE },
  'the leader must give up': { handOvers: 3, pauseMilliseconds: 200, aborts: true, ...TROUBLE },
  'nodes restart in order': { handOvers: 3, pauseMilliseconds: 200, operation: 'restart', ...TROUBLE },
  'nodes are drained for a while': { handOvers: 3, pauseMilliseconds: 200, operation: 'drain', ...TROUBLE },
};

describe.each(Object.keys(MEMBERS) as HandOverPlan['member'][])('with %s', (member) => {
  it.each(Object.entries(PLANS))(
    'nobody notices a hand-over when %s',
    { timeout: 600_000 },
    async (_, plan) => {
      for (const seed of seeds(1, 25)) {
        const run = new HandOverRun(seed, { member, ...plan });
        expect((await run.run()).slice(0, 10), `seed ${seed}`).toEqual([]);
        expect(run.handOvers[plan.aborts ? 'aborted' : 'done'], `seed ${seed}`).toBeGreaterThan(0);
      }
    },
  );
});

// Here a new leader handed over before its first entry was committed.
it('nobody notices a hand-over with a seed that once failed', async () => {
  const plan = { member: 'steps', handOvers: 150, pauseMilliseconds: 25, troublePart: 0.2 } as const;
  expect(await new HandOverRun(1002, plan).run()).toEqual([]);
});

// Here the order to campaign reaches a node just after it has begun to stop.
it('a node that stops takes no leadership that was on its way to it', async () => {
  const plan = { handOvers: 3, pauseMilliseconds: 200, operation: 'restart', ...TROUBLE } as const;
  expect(await new HandOverRun(45327415, { member: 'run', ...plan }).run()).toEqual([]);
}, 600_000);
