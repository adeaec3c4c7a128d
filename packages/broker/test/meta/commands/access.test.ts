import { type AuditEvent, NO_LIMITS } from '@seriatim/protocol';
import type { Index } from '@seriatim/raft';
import { expect, test } from 'vitest';
import { AccessTable } from '../../../src/meta/access-table.ts';
import { createIdentity, revokeIdentity } from '../../../src/meta/commands/access.ts';
import { writeImage } from '../../../src/meta/image.ts';
import { MetaTables } from '../../../src/meta/meta-tables.ts';
import { MetaState } from '../../../src/meta/state.ts';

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

test('audit events stay bounded, and are the same on a replica that began with an image', () => {
  const event = (timeMs: number) => ({ timeMs, who: `${timeMs % 7}`, refused: true }) as AuditEvent;
  const first = new AccessTable();
  for (let at = 0; at < 3_000; at++) first.record([event(at)]);
  const second = new AccessTable(first.document());
  expect(first.events).toHaveLength(2_000);
  for (let at = 3_000; at < 100_000; at++) for (const table of [first, second]) table.record([event(at)]);
  expect(second.document()).toEqual(first.document());
  expect(first.document().events.length).toBeLessThanOrEqual(5_000);
});
