import { expect, test } from 'vitest';
import { mutantLoader } from '../../../testkit/test/mutants/mistakes.ts';
import { CHECKS } from './checks.ts';
import type { Library } from './scene.ts';

const load = mutantLoader<Library>('broker', '../testing/test/deletion/library.ts', CHECKS);

for (const { check, mutants } of CHECKS) {
  for (const mutant of mutants) {
    test(`a check of deletion notices ${mutant.file} without ${mutant.find}`, async () => {
      const broken = await load(mutant);
      await expect(check(broken)).rejects.toMatchObject({ name: 'AssertionError' });
    });
  }
}
