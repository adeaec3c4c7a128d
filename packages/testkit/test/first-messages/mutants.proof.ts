/** Takes out guards of decision 051. Without the first three, a message can outlive its route. */
import { expect, test } from 'vitest';
import { mutantLoader } from '../mutants/mistakes.ts';
import { sendThroughFaults } from './scenarios.ts';

const SEEDS = Array.from({ length: 10 }, (_, at) => at + 1);

const mutants = [
  {
    name: 'a message does not wait for its route',
    file: 'partition/leader/append/appender.ts',
    find: "if (this.#term.propose(encodeAwaitRoute(routeEpoch)).type === 'refused') return null;",
    replace: '',
  },
  {
    name: 'an undecided route counts as committed',
    file: 'meta/state.ts',
    find: "if (epoch > this.routeEpochMax) return 'open';",
    replace: '',
  },
  {
    name: 'an overwritten route counts as committed',
    file: 'meta/state.ts',
    find: "confirmedEpoch ? 'failed' : 'open'",
    replace: "confirmedEpoch ? 'met' : 'open'",
  },
] as const;

const anyVoters = {
  name: 'a partition with other voters waits for the meta shard',
  file: 'api/produce/produce.ts',
  find: ' || !hasVotersOfMeta(state, replica.shard.id)',
  replace: '',
} as const;

const load = mutantLoader<typeof import('./scenarios.ts')>(
  'broker',
  '../testkit/test/first-messages/scenarios.ts',
  [{ mutants: [...mutants, anyVoters] }],
);

test.each(SEEDS)('first messages are stored once through faults (seed %i)', async (seed) => {
  expect(await sendThroughFaults(seed)).toBeGreaterThan(0);
});

test('the count of syncs notices that the voters are not compared', async () => {
  const scenarios = await load(anyVoters);
  expect(await scenarios.syncsOfNewGroup({ isUnreplicated: true })).toBe(1);
});

test.each(mutants)('the scenario of first messages notices that $name', async (mutant) => {
  const scenarios = await load(mutant);
  const search = async (): Promise<void> => {
    for (const seed of SEEDS) await scenarios.sendThroughFaults(seed);
  };
  // If leaders disagree about a route, one drops committed entries. Replicas then differ, or stop.
  await expect(search()).rejects.toThrow(/the messages of|has another state|not settled within/);
});
