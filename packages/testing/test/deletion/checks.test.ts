import { describe, it } from 'vitest';
import { CHECKS } from './checks.ts';
import * as library from './library.ts';

describe('the deletion of a group', () => {
  for (const { title, check } of CHECKS) it(title, () => check(library));
});
