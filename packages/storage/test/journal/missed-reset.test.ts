import { expect, test } from 'vitest';
import type { ReplayedShard } from '../../src/journal/journal-replay.ts';
import { missedReset } from '../../src/journal/missed-reset.ts';
import { entries, SHARD } from '../support/fixture.ts';
import { meta } from '../support/reading.ts';

const resetOf = (log: object) =>
  missedReset({ shard: SHARD, last: 10, commit: 0, skipped: null, ...log } as ReplayedShard, meta(8, 2));

test("without the image's last entry, only a falling term shows a contradiction", () => {
  expect(resetOf({ entries: entries(9, 10, 20, 1) })).toMatchObject({ index: 8, entries: [] });
  expect(resetOf({ entries: entries(9, 10, 20, 2) })).toBeNull();
});

test('entries that stay keep their commit index', () => {
  const kept = { entries: entries(9, 10, 20, 2), commit: 9 };
  expect(resetOf({ ...kept, skipped: { index: 8, term: 1 } })).toMatchObject(kept);
});
