/**
 * Each folder holds a program and a shell script that were written for one release, and ran on it.
 * Never change them: add a folder for each new release.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, describe, expect, it } from 'vitest';
import { sharedCluster } from '../../support/shared-cluster.ts';
import { repository } from '../../support/source-files.ts';

const { endpoints } = sharedCluster();
const directory = mkdtempSync(join(tmpdir(), 'seriatim-released-'));
afterAll(() => rmSync(directory, { recursive: true }));

async function run(command: string, release: string, file: string): Promise<object> {
  const env = {
    ...process.env,
    SERIATIM_ENDPOINTS: endpoints.join(','),
    SERIATIM: join(repository, 'packages/cli/bin/seriatim.js'),
  };
  const path = join(repository, 'test/always/compatibility', release, file);
  const options = { env, cwd: directory, timeout: 90_000 };
  const { stdout, stderr } = await promisify(execFile)(command, [path], options);
  return { stdout, warnings: stderr.match(/.*warning.*/gi) };
}

describe.for(['level-2', 'level-7', 'level-8', 'level-9'])(
  'what was written for the release of %s',
  (release) => {
    it('runs as a program, without a warning', async () => {
      expect(await run(process.execPath, release, 'program.mjs')).toEqual({
        stdout: 'done\n',
        warnings: null,
      });
    });

    it('runs as a shell script, without a warning', async () => {
      expect(await run('sh', release, 'script.sh')).toEqual({ stdout: 'done\n', warnings: null });
    });
  },
);
