/** The checks that mistakes.proof.ts also tries on mutants. */
import { it } from 'vitest';
import { lastingMistakes } from '../../mistakes/lasting-sleep.ts';
import * as library from '../../mistakes/library.ts';

for (const { title, check } of lastingMistakes) it(title, () => check(library));
