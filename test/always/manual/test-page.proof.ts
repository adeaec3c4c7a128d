/** The page's tests have vitest's limit of 5 s, so this file runs alone. */
import { it } from 'vitest';
import { followPage } from './follow-page.ts';

it('docs/build/test.md works as it is written', () => followPage('docs/build/test.md'));
