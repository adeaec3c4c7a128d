import type { NodeId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { expect, it } from 'vitest';
import { restoredMeta } from '../../src/backup/restored-meta.ts';
import { writeImage } from '../../src/meta/image.ts';
import { MetaTables } from '../../src/meta/meta-tables.ts';

function restore(backup: string, nodes: readonly number[]) {
  const old = new MetaTables();
  old.writers.set('shop', { producerId: old.take('producer'), epoch: 3, instance: 'i', topic: 'orders' });
  old.access.batches.set(1, { bootNumber: 9, batch: 1 });
  return restoredMeta(writeImage(old, 50 as Index), { backup, nodes: nodes as NodeId[], topics: [] });
}

it('skips the numbers that the old cluster may have given out after the backup', () => {
  const { tables, index } = restore('a', [1]);
  expect([index, tables.next.producer]).toEqual([10_000_000_050, 10_000_000_002]);
  expect(tables.writers.get('shop')).toMatchObject({ producerId: 1, epoch: 1_000_003 });
  expect(tables.access.batches.size).toBe(0);
});

it('gives the same cluster id only for the same backup and nodes', () => {
  const all = [restore('a', [1]), restore('a', [1]), restore('b', [1]), restore('a', [1, 2])];
  const ids = all.map(({ tables }) => tables.clusterId);
  expect(ids.map((id) => ids.indexOf(id))).toEqual([0, 0, 2, 3]);
});
