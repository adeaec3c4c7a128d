import { NO_LIMITS } from '@seriatim/protocol';
import type { Index } from '@seriatim/raft';
import { expect, test } from 'vitest';
import { createIdentity, revokeIdentity } from '../../src/meta/access-commands.ts';
import { writeImage } from '../../src/meta/image.ts';
import { MetaTables } from '../../src/meta/meta-tables.ts';
import { MetaState } from '../../src/meta/state.ts';

test.each(['hash', ''])('late copies of commands change nothing (token hash "%s")', (tokenHash) => {
  const tables = new MetaTables();
  const first = { name: 'a', grants: ['admin:*'], limits: NO_LIMITS, tokenHash, createdMs: 1 };
  const second = { ...first, grants: [], tokenHash: 'other', createdMs: 2 };
  const revoke = () => revokeIdentity(tables, { name: 'a', request: 'r' }).type;
  const create = (identity: typeof first) => createIdentity(tables, identity).type;
  expect([create(first), create(first), create(second)]).toEqual(['done', 'done', 'refused']);
  expect([revoke(), create(first), create(second), revoke()]).toEqual(['done', 'refused', 'done', 'done']);
  const state = new MetaState();
  state.restore(writeImage(tables, 1 as Index));
  expect(state.access.withToken('other')).toEqual(second);
  expect(state.access.withToken(tokenHash)).toBeUndefined();
  expect(state.access.revokedName(tokenHash)).toBe('a');
});
