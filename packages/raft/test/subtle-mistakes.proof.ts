import { describe, expect, test } from 'vitest';
import { mutantLoader } from '../../testkit/test/mutants/mistakes.ts';
import * as library from '../src/index.ts';
import { subtleMistakes } from './subtle-mistakes.ts';
import { subtleTimeMistakes } from './subtle-mistakes-time.ts';

const mistakes = [...subtleMistakes, ...subtleTimeMistakes];
const loadMutant = mutantLoader<typeof library>('raft', 'src/index.ts', mistakes);

describe.each(mistakes)('$title', ({ check, mutants }) => {
  test('is not so', () => {
    check(library);
  });

  test.each(mutants)('is noticed when put in: $file, $find', async (mutant) => {
    const broken = await loadMutant(mutant);
    expect(() => check(broken)).toThrow();
  });
});
