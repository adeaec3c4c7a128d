import { expect, it } from 'vitest';
import { NEAR, orderOfLongSuites } from '../../../scripts/lib/long-suites.mjs';
import { LONG_SUITES } from '../../../scripts/lib/test-files.mjs';

const TURNS = [...LONG_SUITES.keys()];
const EVERYTHING = LONG_SUITES.map((name) => `test/long/${name}/new.test.ts`);

it('each folder of test/long has a row in scripts/lib/long-suites.mjs', () => {
  expect(Object.keys(NEAR).sort()).toEqual(LONG_SUITES);
});

it.each([
  ['packages/broker/src/backup/shard-copier.ts', 'backup'],
  ['packages/cli/src/commands/backup-command.ts', 'backup'],
  ['packages/storage/src/journal/journal.ts', 'damage'],
  ['packages/broker/src/node/services.ts', 'integration'],
  ['cluster/helm/values.yaml', 'kubernetes'],
  ['test/long/sqs/queues.test.ts', 'sqs'],
])('a change of %s runs the suite %s in each turn, before older changes', (path, suite) => {
  const commits = [['README.md'], [path], EVERYTHING];
  for (const turn of TURNS) expect(orderOfLongSuites(commits, turn)[0]).toBe(suite);
});

it('pages and unit tests leave all the time to the turns', () => {
  const commits = [['docs/operating/backup.md', 'packages/sqs/test/a.test.ts']];
  expect(TURNS.map((turn) => orderOfLongSuites(commits, turn)[0]).sort()).toEqual(LONG_SUITES);
});

it('older changes come after the turn, and each suite comes once', () => {
  const commits = [['packages/sqs/src/a.ts'], ['cluster/helm/values.yaml'], ['packages/sqs/src/b.ts']];
  const order = orderOfLongSuites(commits, Object.keys(NEAR).indexOf('chaos'));
  expect(order.slice(0, 3)).toEqual(['sqs', 'chaos', 'kubernetes']);
  expect(order.toSorted()).toEqual(LONG_SUITES);
});
