/** `npm test -- --changed` */
import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { affectedTests } from '../../../scripts/lib/affected-tests.mjs';
import { changedFiles } from '../../../scripts/lib/changes.mjs';
import { TEST_FILES } from '../../../scripts/lib/test-files.mjs';
import { repository } from '../../support/source-files.ts';
import { ScratchClone } from './scratch-clone.ts';

describe('the changed files', () => {
  it('are the edited, staged, renamed and new ones, but not the ignored ones', () => {
    const clone = new ScratchClone({ '.gitignore': 'built', edited: 'a', old: 'b', same: 'c' });
    expect(changedFiles(clone.path)).toEqual([]);
    clone.git('mv', 'old', 'moved');
    clone.write({ edited: 'd', 'new/ü file': '', built: '' });
    expect(changedFiles(clone.path)).toEqual(['edited', 'moved', 'new/ü file', 'old']);
  });

  it('since another branch leave out what only that branch has changed', () => {
    const clone = new ScratchClone({ first: '' });
    clone.git('switch', '--create', 'other');
    clone.write({ theirs: '' });
    clone.commit();
    clone.git('switch', '--detach', 'HEAD~');
    clone.write({ committed: '' });
    clone.commit();
    clone.write({ uncommitted: '' });
    expect(changedFiles(clone.path, 'other')).toEqual(['committed', 'uncommitted']);
  });

  it('since an unknown commit are an error', () => {
    const args = ['scripts/test.mjs', '--changed', 'no-such-commit'];
    const { status, stderr } = spawnSync(process.execPath, args, { cwd: repository, encoding: 'utf8' });
    expect({ status, stderr }).toEqual({ status: 2, stderr: expect.stringContaining('no-such-commit') });
  });
});

describe('a change affects', () => {
  const FILES = {
    'packages/low/package.json': '{ "exports": { "./part": { "seriatim-source": "./src/part.ts" } } }',
    'packages/low/src/part.ts': "export {\n  value,\n} from './value.ts';",
    'packages/low/src/value.ts': "import './deleted.ts';\nimport type { Shape } from './shape.ts';",
    'packages/low/src/starter.ts': 'fork(new URL(PROGRAM, import.meta.url));',
    'packages/low/src/child.ts': '',
    'packages/low/test/starter.test.ts': "import '../src/starter.ts';",
    'packages/high/test/user.test.ts': "await import('@seriatim/low/part');",
    'packages/high/test/pure.test.ts': "import { it } from 'vitest';",
    'packages/high/test/pages.ts': "import { readFileSync } from 'node:fs';",
    'packages/high/test/reader.test.ts': "import './pages.ts';",
    'test/quick/nodes.test.ts': '',
  };

  it.each([
    ['packages/low/src/value.ts', 'starter user reader nodes'],
    ['packages/low/src/deleted.ts', 'starter user reader nodes'],
    ['packages/low/src/shape.ts', 'starter reader nodes'],
    ['packages/low/src/child.ts', 'starter reader nodes'],
    ['packages/high/test/pure.test.ts', 'pure reader nodes'],
    ['docs/page.md', 'reader nodes'],
    ['packages/low/package.json', 'starter user pure reader nodes'],
    ['vitest.config.ts', 'starter user pure reader nodes'],
  ])('in %s the tests: %s', (change, names) => {
    const tests = Object.keys(FILES).filter((path) => path.endsWith('.test.ts'));
    const affected = affectedTests(new ScratchClone(FILES).path, tests, [change]);
    expect(affected.map((path) => /(\w+)\.test/.exec(path)?.[1]).join(' ')).toBe(names);
  });

  it('no test if it is empty', () => {
    expect(affectedTests(repository, TEST_FILES, [])).toEqual([]);
  });

  it.each([
    ['proto/seriatim/v1/broker.proto', 'packages/protocol/test/codecs.test.ts'],
    ['docs/reference/openapi.json', 'packages/broker/test/server/http-routes.test.ts'],
    ['packages/raft/test/golden/image.txt', 'packages/raft/test/golden.test.ts'],
    ['packages/cli/src/program.ts', 'test/quick/smoke/three-nodes.test.ts'],
    ['packages/raft/src/quorum.ts', 'packages/multiraft/test/checkpoints.test.ts'],
  ])('in %s of this clone %s, but not every test', (change, test) => {
    const affected = affectedTests(repository, TEST_FILES, [change]);
    expect(affected).toContain(test);
    expect(affected.length).toBeLessThan(TEST_FILES.length);
  });
});
