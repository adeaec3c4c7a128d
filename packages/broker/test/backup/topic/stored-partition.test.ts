import type { Term } from '@seriatim/raft';
import { encodePiece } from '@seriatim/storage';
import { expect, it } from 'vitest';
import { StoredPartition } from '../../../src/backup/topic/stored-partition.ts';
import { encodeRemoveBefore } from '../../../src/partition/state/command.ts';
import { encodeSeal } from '../../../src/partition/state/group-move.ts';
import { batch, contents } from '../../partition/batches.ts';
import type { FakeShard } from '../../partition/fake-shard.ts';
import { replay, settle, setUp } from '../../partition/setup.ts';

/** A log with a1 a2 b1, a3 a4 b3. Its producer has repeated each batch, and sent a wrong one. */
async function filledShard(): Promise<FakeShard> {
  const { clock, shard, partition } = await setUp();
  shard.leadConfirmed();
  for (const sequence of [1, 1, 9, 3, 3]) {
    const runs = [
      { group: 'a', sequence, values: [`${sequence}`, `${sequence + 1}`] },
      { group: 'b', sequence: (sequence + 1) / 2, values: [`${sequence}`] },
    ];
    void partition.append(batch(runs, { id: 1, epoch: 1 }), 1_000_000);
    clock.turn();
    shard.commit();
    await settle();
  }
  return shard;
}

/** A backup with one segment for each of these entries. */
function backupOf(shard: FakeShard, entries = shard.log): StoredPartition {
  const pieces = entries.map((entry) => {
    const head = { shard: shard.id, first: entry.index, previousTerm: 0 as Term };
    return encodePiece(head, [{ entry, description: null }], entry.data.length);
  });
  const segments = entries.map(({ index }, at) => ({ name: `${at}`, bytes: 0, last: index }));
  return new StoredPartition(
    { read: async ({ name }) => pieces.filter((_, at) => name === `${at}`) },
    { shard: shard.id, segments },
    replay(shard, shard.log.length),
  );
}

async function readTo(stored: StoredPartition, offset: number): Promise<string> {
  const found: string[] = [];
  for await (const runs of stored.readTo(offset))
    found.push(...contents(runs.map(({ data, start, end }) => data.subarray(start, end))));
  return found.join(' ');
}

it('gives each message once, also if it stops within an entry and frees its segment', async () => {
  const stored = backupOf(await filledShard());
  expect(await readTo(stored, 2)).toBe('a1 a2');
  stored.release();
  expect(await readTo(stored, stored.end)).toBe('b1 a3 a4 b3');
  stored.rewind();
  expect(await readTo(stored, stored.end)).toBe('a1 a2 b1 a3 a4 b3');
});

it('leaves out what retention has removed, although the segments still have it', async () => {
  const shard = await filledShard();
  shard.push('command', encodeRemoveBefore({ timestamp: 1, lowWatermark: 4, firstIndex: 1 }));
  expect(await readTo(backupOf(shard), 6)).toBe('a4 b3');
});

it('gives the messages of a group that is in the middle of a move', async () => {
  const shard = await filledShard();
  shard.push('command', encodeSeal([{ group: 'a', routeEpoch: 1 }]));
  expect(await readTo(backupOf(shard), 6)).toBe('a1 a2 b1 a3 a4 b3');
});

it('refuses segments that lack messages', async () => {
  const shard = await filledShard();
  await expect(readTo(backupOf(shard, shard.log.slice(-1)), 6)).rejects.toThrow('lack offset 0');
  await expect(readTo(backupOf(shard, shard.log.slice(0, -1)), 6)).rejects.toThrow('lack offset 3');
});
