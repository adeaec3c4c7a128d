import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { NodeId, ShardId } from '@seriatim/multiraft';
import type { Index, ReplicaId, Term } from '@seriatim/raft';
import { lockDirectory, nodeFileSystem, openNodeStore } from '@seriatim/storage';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { random } from '../../../../test/support/random.mjs';
import type { Offset } from '../../src/contracts/cluster.ts';
import { segmentSource } from '../../src/node/disk/segment-source.ts';
import { LogReader } from '../../src/partition/read/log-reader.ts';
import { readRange } from '../../src/partition/read/range-reader.ts';
import { groupNumbers } from '../../src/partition/state/former-groups.ts';
import { PartitionState } from '../../src/partition/state/partition-state.ts';
import { viewOfGroup } from '../../src/partition/state/stay-view.ts';
import { RealClock } from '../../src/runtime/real-clock.ts';
import { batch, contents } from './batches.ts';
import { setUp } from './setup.ts';

const SHARD = 7 as ShardId;

let directory = '';
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'partition-'));
});
afterEach(() => rm(directory, { recursive: true, force: true }));

/** Entries of a partition with 300 messages in three groups, as a leader made them. */
async function someLog(compressedBytesMin: number) {
  const setup = await setUp({ blockBytes: 50, compressedBytesMin, compressedPercentMax: 1_000 });
  setup.shard.leadConfirmed();
  for (let n = 0; n < 100; n++) {
    const runs = ['a', `g${n % 10}`, 'z'].map((group) => ({ group, values: [`${n}`.padEnd(50, '.')] }));
    void setup.partition.append(batch(runs), 1e6);
    setup.clock.turn();
    setup.shard.commit();
  }
  return setup.shard.log;
}

describe.each([
  ['plain', 1_000],
  ['compressed', 0],
])('a partition whose %s records lie in real segments', (form, compressedBytesMin) => {
  it('is read by offset and by group, and its oldest segments go by retention', async () => {
    const opened = await openNodeStore({
      directory,
      node: 1 as NodeId,
      files: nodeFileSystem(),
      lock: lockDirectory,
      clock: new RealClock(),
      random,
      onFault: (error) => {
        throw error;
      },
      config: {
        segmentBytes: 2_000,
        segmentIndexStrideBytes: 500,
        segmentPieceBytes: 500,
        freeBytesRefuse: 1,
        freeBytesStop: 0,
      },
    });
    if (opened.type !== 'open') throw new Error(opened.reason);
    const { store } = opened;
    const state = new PartitionState({ tailBytesMax: 1 });
    const entries = await someLog(compressedBytesMin);
    const hardState = { term: 1 as Term, vote: 1 as ReplicaId };
    await new Promise<void>((durable) => {
      store.write({ shard: SHARD, replica: 1 as ReplicaId, hardState, entries, reset: null }, durable);
    });
    for (const entry of entries) {
      state.apply([entry]);
      store.committed(SHARD, [entry], (one) => state.describe(one));
    }
    const source = segmentSource(store.segments, SHARD);
    const log = new LogReader(state, source, new RealClock());
    const staysOf = (group: string) => groupNumbers(state, group).map((stay) => viewOfGroup(state, stay));
    const rangeAt = (offset: number, group: string | null) =>
      readRange(log, offset as Offset, 700, group, 1_000_000, 0, staysOf(group ?? ''));
    const read = async (offset: number, group: string | null): Promise<string[]> => {
      const found: string[] = [];
      for (let next = offset; next < state.nextOffset; ) {
        const range = await rangeAt(next, group);
        expect(range.nextOffset).toBeGreaterThan(next);
        found.push(...contents(range.body).map((content) => content.replaceAll('.', '')));
        next = range.nextOffset;
      }
      return found;
    };
    const everything = Array.from({ length: 100 }, (_, n) => [`a${n}`, `g${n % 10}${n}`, `z${n}`]).flat();
    expect(await read(0, null)).toEqual(everything);
    expect(await read(151, null)).toEqual(everything.slice(151));
    expect(await read(0, 'g4')).toEqual(everything.filter((content) => content.startsWith('g4')));
    const views = source.segments();
    expect(views.length).toBeGreaterThan(5);
    expect(views[0]?.savedBytes === 0).toBe(form === 'plain');
    expect(views.at(-1)?.nextOffset).toBe(300);
    const [least = -1, most = -1] = views[0]?.partFrom?.(0) ?? [];
    expect([least > 0, most > 0.9, least <= most]).toEqual([true, true, true]);
    expect(views[0]?.partFrom?.(views[0].nextOffset - 1)[1]).toBeLessThan(least);
    const meta = {
      index: entries.length as Index,
      term: 1 as Term,
      configuration: { voters: [1 as ReplicaId], outgoing: [], learners: [], learnersNext: [] },
    };
    await store.checkpoint(SHARD, 1 as ReplicaId, meta, state.image());
    source.removeBefore((views[2]?.lastIndex ?? 0) + 1);
    await expect.poll(() => source.segments().length).toBe(views.length - 3);
    await expect(rangeAt(0, null)).rejects.toMatchObject({ code: 'NOT_READY' });
    expect(await read(views[2]?.nextOffset ?? 0, null)).toEqual(everything.slice(views[2]?.nextOffset));
    await store.close();
  });
});
