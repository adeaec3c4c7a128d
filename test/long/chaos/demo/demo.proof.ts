import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { repository } from '../../../support/source-files.ts';

test('the demo explains the parked group and loses nothing', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, ['scripts/demo.mjs', '--quick'], {
    cwd: repository,
  });
  expect(stdout).toContain('customer * has no billing address');
  expect(stdout).toContain('10,000 groups, 0 lost, 0 out of order');
});
