/** The linter of the Ruby example. conformance.proof.ts runs the example. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { RUBY_DRIVER, RUBY_EXAMPLE } from '../../conformance/drivers/ruby.ts';
import { findProgram } from '../../support/tools.ts';

it('the Ruby worker and its driver pass rubocop', () => {
  const options = ['--config', join(RUBY_EXAMPLE, '.rubocop.yml'), '--cache', 'false'];
  const files = [join(RUBY_EXAMPLE, 'worker.rb'), RUBY_DRIVER];
  const { status, stdout, stderr } = spawnSync(findProgram('rubocop'), [...options, ...files]);
  expect(status, `${stdout}${stderr}`).toBe(0);
});
