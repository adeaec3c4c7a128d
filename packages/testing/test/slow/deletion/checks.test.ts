import { describe, it } from 'vitest';
import { CHECKS } from '../../deletion/checks.ts';
import * as library from '../../deletion/library.ts';

describe('the deletion of a group', () => {
  for (const { title, check } of CHECKS) it(title, () => check(library));
});
