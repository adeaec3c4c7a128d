import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { stepsOf } from '../../long/security/operator.ts';

test.each([
  ['succeeds', 'printf new', 'new'],
  ['fails', 'false', 'old'],
])("the manual's step leaves a usable token if `token create` %s", (_what, command, expected) => {
  const cwd = mkdtempSync(join(tmpdir(), 'seriatim-renewal-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const file = join(cwd, 'billing.token');
  writeFileSync(file, 'old');
  const step = stepsOf('docs/operating/renewals.md').find(({ script }) => script.includes('token create'));
  spawnSync('sh', ['-c', `seriatim() { ${command}; }\n${step?.script}`], { cwd });
  expect(readFileSync(file, 'utf8')).toBe(expected);
});
