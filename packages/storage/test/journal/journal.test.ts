import { cpSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ShardId } from '@seriatim/multiraft';
import type { Entry, Index, Term } from '@seriatim/raft';
import { describe, expect, test } from 'vitest';
import { ManualClock, REAL_TURNS } from '../../../testkit/test/support/manual-clock.ts';
import { nodeFileSystem } from '../../src/files/node-file-system.ts';
import { Journal, type JournalOptions } from '../../src/journal/journal.ts';
import { FRAME_ALIGNMENT } from '../../src/journal/journal-format.ts';
import { type LostJournal, type ReplayedJournal, replayJournal } from '../../src/journal/journal-replay.ts';
import { journalFileName, listJournalFiles } from '../../src/journal/journal-scan.ts';
import { defaultStorageConfig } from '../../src/runtime/config.ts';
import { entries, REPLICA, SHARD, temporaryDirectory } from '../support/fixture.ts';
import { memoriesOf, watchedReads } from '../support/watched-reads.ts';

const JOURNAL = 4711;
const files = nodeFileSystem();
const replay = (directory: string): Promise<ReplayedJournal | LostJournal> =>
  replayJournal(files, directory, JOURNAL, () => true);

function optionsFor(directory: string, change: Partial<JournalOptions> = {}): JournalOptions {
  return {
    files,
    directory,
    clock: new ManualClock(REAL_TURNS),
    config: { ...defaultStorageConfig, journalFileBytes: 8_192 },
    journal: JOURNAL,
    salt: () => 99,
    mayReuse: () => true,
    onFault: (error) => {
      throw error;
    },
    shards: new Map(),
    extents: [],
    nextFrame: 1,
    nextFile: 1,
    resets: [],
    onFile: () => {},
    ...change,
  };
}

async function begin(directory: string, change: Partial<JournalOptions> = {}): Promise<Journal> {
  const journal = new Journal(optionsFor(directory, change));
  await journal.start();
  return journal;
}

function put(journal: Journal, written: readonly Entry[], shard: ShardId = SHARD, term = 1): Promise<void> {
  const hardState = { term: term as Term, vote: REPLICA };
  return new Promise((resolve) =>
    journal.write({ shard, replica: REPLICA, hardState, entries: written, reset: null }, resolve),
  );
}

/** What a replay must give, as text: comparing is all that tests do with it. */
function picture(replayed: ReplayedJournal | LostJournal): string {
  if (replayed.type === 'lost') return `lost: ${replayed.reason}`;
  return [...replayed.shards.values()]
    .map(
      ({ shard, term, vote, last, entries: found }) =>
        `${shard} ${term} ${vote} ${last} ${found.map(({ index, term: t, data }) => `${index}/${t}/${Buffer.from(data).toString('hex')}`).join()}`,
    )
    .sort()
    .join('\n');
}

describe('Journal', () => {
  test('gives back the logs and votes of all shards after it was closed', async () => {
    const directory = temporaryDirectory();
    const journal = await begin(directory);
    await Promise.all([put(journal, entries(1, 3)), put(journal, entries(1, 2), 9 as ShardId, 4)]);
    await put(journal, entries(3, 5, 20, 2), SHARD, 2);
    await journal.close();
    const replayed = await replay(directory);
    expect(picture(replayed)).toMatch(/^7 2 3 5 1\/1.*2\/1.*3\/2.*4\/2.*5\/2[^\n]*\n9 4 3 2 1\/1/);
  });

  test('puts writes of many shards that come in one turn into one flush', async () => {
    const journal = await begin(temporaryDirectory());
    const before = journal.statistics().flushes;
    await Promise.all(Array.from({ length: 50 }, (_, i) => put(journal, entries(1, 1), (i + 1) as ShardId)));
    expect(journal.statistics().flushes).toBe(before + 1);
    await journal.close();
  });

  test('starts with a small file, and makes one of twice the size at once', async () => {
    const directory = temporaryDirectory();
    const journal = await begin(directory, { config: defaultStorageConfig });
    await put(journal, entries(1, 3));
    await journal.close();
    const sizes = [1, 2].map((file) => statSync(join(directory, journalFileName(file))).size);
    expect(sizes).toEqual([4 * 2 ** 20, 8 * 2 ** 20]);
    expect(await replay(directory)).toMatchObject({ type: 'sound', leftover: [2], nextFile: 2 });
  });

  test('gives the same entries when the replay reads all files into the same memory', async () => {
    const directory = temporaryDirectory();
    const journal = await begin(directory);
    for (let i = 1; i <= 20; i++) await put(journal, entries(i, i, 1_000));
    await journal.close();
    const watched = watchedReads('.journal');
    const replayed = await replayJournal(watched.files, directory, JOURNAL, () => true, 8_192);
    expect(picture(replayed)).toBe(picture(await replay(directory)));
    expect(watched.reads.length).toBeGreaterThan(3);
    expect(memoriesOf(watched.reads)).toBe(1);
  });

  test('lets its files grow up to the full size', async () => {
    const directory = temporaryDirectory();
    const journalFileBytes = 10 * 2 ** 20;
    const journal = await begin(directory, { config: { ...defaultStorageConfig, journalFileBytes } });
    for (let index = 1; index <= 7; index++) await put(journal, entries(index, index, 2 ** 20));
    await journal.close();
    expect(statSync(join(directory, journalFileName(3))).size).toBe(journalFileBytes);
  });

  test('calls back in the order of the writes, never inside the call', async () => {
    const journal = await begin(temporaryDirectory());
    const order: number[] = [];
    const done = Array.from({ length: 20 }, (_, i) =>
      put(journal, entries(i + 1, i + 1)).then(() => order.push(i)),
    );
    expect(order).toEqual([]);
    await Promise.all(done);
    expect(order).toEqual(Array.from({ length: 20 }, (_, i) => i));
    await journal.close();
  });

  test('begins each new file with the state of every shard, so that older ones may go', async () => {
    const directory = temporaryDirectory();
    const journal = await begin(directory);
    await put(journal, entries(1, 2), 9 as ShardId, 5);
    for (let i = 1; i <= 60; i++) await put(journal, entries(i, i, 400));
    expect((await listJournalFiles(files, directory)).length).toBeGreaterThan(3);
    const below = (shard: ShardId): Index => (shard === SHARD ? 50 : 2) as Index;
    expect(await journal.release(below)).toBeGreaterThan(2);
    expect(await journal.release(below)).toBe(0);
    await journal.close();
    const replayed = await replay(directory);
    if (replayed.type === 'lost') throw new Error(replayed.reason);
    expect(replayed.shards.get(9 as ShardId)).toMatchObject({ term: 5, last: 2, entries: [] });
    expect(replayed.shards.get(SHARD)?.last).toBe(60);
    expect(replayed.shards.get(SHARD)?.entries[0]?.index).toBeLessThanOrEqual(51);
  });

  test('keeps a write from before its start for its first frame', async () => {
    const directory = temporaryDirectory();
    const journal = new Journal(optionsFor(directory));
    const early = put(journal, entries(1, 2));
    await Promise.resolve();
    await Promise.all([journal.start(), early]);
    await journal.close();
    expect(await listJournalFiles(files, directory)).toEqual([1]);
    expect(picture(await replay(directory))).toMatch(/^7 1 3 2 /);
  });

  test.each([false, true])(
    'releases one file at a time, also if it is asked twice (reuse: %s)',
    async (reuses) => {
      const removing = { now: 0, most: 0 };
      const counted = (path: string, change: Promise<void>): Promise<void> => {
        if (!path.endsWith('.journal')) return change;
        removing.most = Math.max(removing.most, ++removing.now);
        return change.finally(() => removing.now--);
      };
      const journal = await begin(temporaryDirectory(), {
        files: {
          ...files,
          unlink: (path) => counted(path, files.unlink(path)),
          rename: (from, to) => counted(from, files.rename(from, to)),
        },
        mayReuse: () => reuses,
      });
      for (let i = 1; i <= 30; i++) await put(journal, entries(i, i, 400));
      await Promise.all([journal.release(() => 30 as Index), journal.release(() => 30 as Index)]);
      await journal.close();
      expect([removing.most, journal.statistics().files]).toEqual([1, 1]);
    },
  );

  test('keeps its last file until the next one has a durable frame', async () => {
    const released: number[] = [];
    const open: typeof files.open = async (path, mode) => {
      const file = await files.open(path, mode);
      if (mode !== 'durable' || !path.endsWith(journalFileName(2))) return file;
      const write = file.write.bind(file);
      file.write = async (position, parts) => {
        if (position === FRAME_ALIGNMENT) released.push(await journal.release(() => 30 as Index));
        return write(position, parts);
      };
      return file;
    };
    const journal = await begin(temporaryDirectory(), { files: { ...files, open } });
    for (let i = 1; i <= 30; i++) await put(journal, entries(i, i, 400));
    await journal.close();
    expect(released).toEqual([0]);
  });

  test('goes on when an old file is gone by the time that nothing needs it', async () => {
    const directory = temporaryDirectory();
    const journal = await begin(directory);
    for (let n = 1; n < 8; n++) await put(journal, entries(n * 5 - 4, n * 5, 400));
    const [oldest] = await listJournalFiles(files, directory);
    rmSync(join(directory, journalFileName(oldest ?? 0)));
    expect(await journal.release(() => 1_000 as Index)).toBeGreaterThan(0);
    await put(journal, entries(36, 40));
    await journal.close();
  });

  test('keeps no file for entries that were overwritten or copied forward', async () => {
    const directory = temporaryDirectory();
    const journal = await begin(directory);
    await put(journal, entries(1, 3, 100));
    for (let i = 1; i <= 60; i++) await put(journal, entries(i, i, 400), 9 as ShardId);
    const below = (shard: ShardId): Index => (shard === SHARD ? 0 : 60) as Index;
    expect(await journal.release(below)).toBe(0);
    expect(journal.holdsOldest(below)).toEqual([SHARD]);
    await new Promise<void>((resolve) => journal.copyForward(SHARD, entries(1, 3, 100), resolve));
    expect(await journal.release(below)).toBeGreaterThan(2);
    await journal.close();
    const replayed = await replay(directory);
    if (replayed.type === 'lost') throw new Error(replayed.reason);
    expect(replayed.shards.get(SHARD)?.entries.map(({ index }) => index)).toEqual([1, 2, 3]);
  });

  test('goes on after a restart, in a new file', async () => {
    const directory = temporaryDirectory();
    const first = await begin(directory);
    await put(first, entries(1, 3));
    await first.close();
    const found = await replay(directory);
    if (found.type === 'lost') throw new Error(found.reason);
    const shards = new Map([
      [
        SHARD,
        {
          replica: REPLICA,
          term: 1 as Term,
          vote: REPLICA,
          first: 1 as Index,
          last: 3 as Index,
          commit: 0 as Index,
        },
      ],
    ]);
    const second = await begin(directory, {
      shards,
      extents: found.files,
      nextFrame: found.nextFrame,
      nextFile: found.nextFile,
    });
    await put(second, entries(4, 5));
    await second.close();
    const replayed = await replay(directory);
    expect(replayed.type === 'sound' && replayed.shards.get(SHARD)?.entries.length).toBe(5);
  });

  test('never tries a failed sync again: it reports once and confirms nothing more', async () => {
    const directory = temporaryDirectory();
    const faults: Error[] = [];
    let failing = false;
    const failingFiles: typeof files = {
      ...files,
      open: async (path, mode) => {
        const file = await files.open(path, mode);
        const write: typeof file.write = (position, parts) =>
          failing && mode === 'durable' ? Promise.reject(new Error('EIO')) : file.write(position, parts);
        return Object.assign(Object.create(file), {
          write,
          close: file.close.bind(file),
        });
      },
    };
    const journal = await begin(directory, { files: failingFiles, onFault: (error) => faults.push(error) });
    failing = true;
    let confirmed = 0;
    const count = (): void => {
      confirmed++;
    };
    journal.write(
      { shard: SHARD, replica: REPLICA, hardState: null, entries: entries(1, 1), reset: null },
      count,
    );
    await expect.poll(() => faults.length).toBe(1);
    failing = false;
    journal.write(
      { shard: SHARD, replica: REPLICA, hardState: null, entries: entries(2, 2), reset: null },
      count,
    );
    await new Promise((resolve) => setImmediate(resolve));
    expect(confirmed).toBe(0);
    expect(faults.map(({ message }) => message)).toEqual(['EIO']);
    await journal.close();
  });
});

describe('what a crash or damage leaves', () => {
  /**
   * A journal of a few frames: closed in order, which proves the last, or as a killed process
   * leaves it.
   */
  async function written(
    closed: boolean,
  ): Promise<{ directory: string; path: string; bytes: Buffer; pictures: string[]; ends: number[] }> {
    const directory = temporaryDirectory();
    const journal = await begin(directory);
    const pictures = [picture(await replay(directory))];
    const ends = [FRAME_ALIGNMENT * 2];
    for (let i = 1; i <= 3; i++) {
      await put(journal, entries(i, i, 600));
      pictures.push(picture(await replay(directory)));
      ends.push(FRAME_ALIGNMENT + journal.statistics().bytes);
    }
    const path = join(directory, journalFileName(1));
    const killed = readFileSync(path);
    await journal.close();
    return { directory, path, bytes: closed ? readFileSync(path) : killed, pictures, ends };
  }

  test('a last frame torn at any byte is cut, and everything before it is there', async () => {
    const { directory, path, bytes, pictures, ends } = await written(false);
    const from = ends[2] ?? 0;
    for (let cut = from; cut < (ends[3] ?? 0); cut += 1) {
      // Zeros from here on: the machine had not written them yet.
      const torn = Buffer.concat([bytes.subarray(0, cut), Buffer.alloc(bytes.length - cut)]);
      writeFileSync(path, torn);
      const whole = bytes.subarray(cut, ends[3]).every((byte) => byte === 0);
      expect(picture(await replay(directory))).toBe(pictures[whole ? 3 : 2]);
    }
  });

  test('a last frame whose first sectors are missing is cut as well', async () => {
    const { directory, path, bytes, pictures, ends } = await written(false);
    const torn = Buffer.from(bytes);
    torn.fill(0, ends[2], (ends[2] ?? 0) + FRAME_ALIGNMENT);
    writeFileSync(path, torn);
    expect(picture(await replay(directory))).toBe(pictures[2]);
  });

  test('a bit flipped anywhere either changes nothing or is reported as loss, once the journal was closed', async () => {
    const { directory, path, bytes, pictures, ends } = await written(true);
    let lost = 0;
    for (let at = 0; at < (ends[3] ?? 0) + 2 * FRAME_ALIGNMENT; at += 7) {
      const flipped = Buffer.from(bytes);
      flipped[at] = (flipped[at] ?? 0) ^ (1 << (at % 8));
      writeFileSync(path, flipped);
      const found = picture(await replay(directory));
      if (found.startsWith('lost')) lost++;
      else expect(found, `bit at ${at}`).toBe(pictures[3]);
    }
    expect(lost).toBeGreaterThan(250);
  });

  test('without a proof, damage to the last frame looks like a torn one', async () => {
    const { directory, path, bytes, pictures, ends } = await written(false);
    const flipped = Buffer.from(bytes);
    flipped[(ends[2] ?? 0) + 100] = 0xff;
    writeFileSync(path, flipped);
    expect(picture(await replay(directory))).toBe(pictures[2]);
  });

  test('a proof that was overwritten by a torn frame costs nothing', async () => {
    const { directory, path, bytes, pictures, ends } = await written(true);
    const torn = Buffer.from(bytes);
    torn.fill(0xaa, (ends[3] ?? 0) + FRAME_ALIGNMENT, (ends[3] ?? 0) + 3 * FRAME_ALIGNMENT);
    writeFileSync(path, torn);
    expect(picture(await replay(directory))).toBe(pictures[3]);
  });

  test('a file that is missing, cut short, or of another journal is a loss', async () => {
    const directory = temporaryDirectory();
    const journal = await begin(directory);
    for (let i = 1; i <= 60; i++) await put(journal, entries(i, i, 400));
    await journal.close();
    const numbers = await listJournalFiles(files, directory);
    const last = numbers[numbers.length - 1] ?? 0;
    const damages: [string, (copy: string) => void][] = [
      ['middle file missing', (copy) => rmSync(join(copy, journalFileName(2)))],
      ['cut short', (copy) => truncateSync(join(copy, journalFileName(2)), 4_096)],
    ];
    const used = numbers.filter(
      (number) =>
        readFileSync(join(directory, journalFileName(number)))
          .subarray(512, 516)
          .toString() === 'FRAM',
    );
    damages.push([
      'newest file missing',
      (copy) => {
        for (let number = used[used.length - 1] ?? 0; number <= last; number++)
          rmSync(join(copy, journalFileName(number)));
      },
    ]);
    for (const [name, damage] of damages) {
      const copy = temporaryDirectory();
      cpSync(directory, copy, { recursive: true });
      damage(copy);
      expect((await replay(copy)).type, name).toBe('lost');
    }
    expect((await replayJournal(files, directory, 1, () => true)).type).toBe('lost');
    expect((await replay(directory)).type).toBe('sound');
  });
});
