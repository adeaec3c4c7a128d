import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stepsOf } from '../../../always/manual/page-steps.ts';
import { repository } from '../../../support/source-files.ts';

/** The name and the code of each file in the page on ORMs. */
export const MANUAL_FILES = stepsOf(readFileSync(join(repository, 'docs/build/orms.md'), 'utf8')).flatMap(
  (step) => (step.type === 'file' ? [[step.name, step.text] as const] : []),
);
