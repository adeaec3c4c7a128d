import { SeriatimError } from '@seriatim/client';
import { expect, it } from 'vitest';
import { moveListed } from '../../src/commands/move-listed.ts';

it('moves each group once, and leaves out those that have ended', async () => {
  const groups = Array.from({ length: 2_500 }, (_, at) => `g${at}`);
  const hasEnded = (group: string) => ['g0', 'g560', 'g2499'].includes(group);
  const moved: string[] = [];
  const count = await moveListed(groups, async (some) => {
    if (some.some(hasEnded)) throw new SeriatimError('UNKNOWN_GROUP', 'no route');
    moved.push(...some);
    return some.length;
  });
  expect([count, moved]).toEqual([2_497, groups.filter((group) => !hasEnded(group))]);
});

it('passes other errors on', async () => {
  const error = new SeriatimError('NO_LEADER', 'no leader');
  await expect(moveListed(['a', 'b'], () => Promise.reject(error))).rejects.toBe(error);
});
