import { expect, test } from 'vitest';
import { noteMissedDeletion, settleMissedDeletions } from '../../../src/meta/commands.ts';
import { readImage, writeImage } from '../../../src/meta/image.ts';
import { MetaTables } from '../../../src/meta/meta-tables.ts';

test('missed deletions have a limit, end with their last partition, and are in the image', () => {
  const tables = new MetaTables();
  const note = (index: number) => noteMissedDeletion(tables, { group: 'a', shards: [5, 6] }, index);
  const ids = Array.from({ length: 10_000 }, (_, at) => at + 1);
  for (const id of ids) note(id);
  expect(note(10_001)).toMatchObject({ code: 'OVERLOADED' });
  settleMissedDeletions(tables, { ids, shard: 5 });
  settleMissedDeletions(tables, { ids: ids.slice(1), shard: 6 });
  const read = readImage(writeImage(tables, 1)).next().value;
  expect([...read.tables.missedDeletions]).toEqual([[1, { group: 'a', shards: [6] }]]);
});
