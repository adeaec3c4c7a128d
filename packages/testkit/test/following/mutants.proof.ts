/** Without each rule of following, a follower misses a message, or idle followers cost work. */
import { expect, test } from 'vitest';
import { mutantLoader } from '../mutants/mistakes.ts';

const mutants = [
  {
    name: 'each change wakes all followers',
    scenario: 'followIdly',
    file: 'api/fetch/change-feed.ts',
    find: 'if (hashes === null) for',
    replace: 'if (hashes?.length !== 0) for',
  },
  {
    name: 'the leader answers for groups that nobody follows',
    scenario: 'followIdly',
    file: 'partition/read/change-log.ts',
    find: 'if (passesFilter(waiter.filter, hash))',
    replace: 'if (true)',
  },
  {
    name: 'a new follower waits for the renewal of the open call',
    scenario: 'followIdly',
    file: 'api/fetch/change-feed.ts',
    find: 'if (!this.#isInterrupting) void this.#interrupt();',
    replace: '',
  },
  {
    name: 'a seal wakes nobody',
    scenario: 'followIdly',
    file: 'partition/read/change-log.ts',
    find: "this.#note(Buffer.from(name, 'utf8'));",
    replace: ';',
  },
  {
    name: 'a new leader says that nothing has changed',
    scenario: 'followIdly',
    file: 'partition/read/change-log.ts',
    find: 'hashes: null',
    replace: 'hashes: [0]',
  },
  {
    name: 'a woken follower goes on behind the change',
    scenario: 'followIdly',
    file: 'partition/read/change-log.ts',
    find: 'firstOffset = this.#offsets[row] as number;',
    replace: '',
  },
  {
    name: 'the follower of an ended group does not hear of its new route',
    scenario: 'followLives',
    file: 'api/fetch/fetch.ts',
    find: 'routeEpoch === 0 ? null : topic.id',
    replace: 'null',
  },
  {
    name: 'a position does not show that its group has ended',
    scenario: 'followLives',
    file: 'api/fetch/notices/position-check.ts',
    find: 'stays.every((stay) => stay.routeEpoch > routeEpoch)',
    replace: 'false',
  },
  {
    name: 'a start is searched only in the present stay',
    scenario: 'followThroughFaults',
    file: 'api/fetch/group-start.ts',
    find: 'if (search.isFound) return search;',
    replace: '',
  },
] as const;

const load = mutantLoader<typeof import('./scenarios.ts')>(
  'broker',
  '../testkit/test/following/scenarios.ts',
  [{ mutants }],
);

test.each(mutants)('the scenarios of followers notice that $name', async (mutant) => {
  const scenarios = await load(mutant);
  // following.test.ts shows that this seed passes without a mutant.
  await expect(scenarios[mutant.scenario](1)).rejects.toMatchObject({ name: 'AssertionError' });
});
