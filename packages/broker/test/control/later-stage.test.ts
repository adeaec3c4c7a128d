import { RefusalError } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { laterStage } from '../../src/control/admin/later-stage.ts';

test.each([
  ['NO_META_LEADER', 'unknown'],
  ['UNKNOWN_TOPIC', 'not-applied'],
] as const)('a later stage that fails with %s gives its call the outcome %s', async (code, outcome) => {
  const stage = Promise.reject(new RefusalError(code, 'no'));
  await expect(laterStage(stage)).rejects.toMatchObject({ code, message: 'no', outcome });
});
