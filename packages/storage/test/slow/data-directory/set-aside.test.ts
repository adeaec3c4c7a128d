import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { listSetAside, removeSetAside, restoreSetAside } from '../../../src/data-directory/set-aside.ts';
import { lockDirectory } from '../../../src/files/directory-lock.ts';
import { nodeFileSystem } from '../../../src/files/node-file-system.ts';
import { openNodeStore } from '../../../src/open-node-store.ts';
import { CrashPoint, crashingFiles } from '../../support/crash.ts';
import {
  describeEntry,
  entries,
  openWhole,
  REPLICA,
  SHARD,
  storeOptions,
  temporaryDirectory,
  write,
} from '../../support/fixture.ts';
import { chunksOf, indexes, meta, readAll } from '../../support/reading.ts';

const files = nodeFileSystem();

/** A directory with journal, segments and an image, of a node that was stopped. */
async function lived(directory = temporaryDirectory(), replica = REPLICA): Promise<string> {
  const { store } = await openWhole(directory);
  await write(store, entries(1, 60, 100), { term: 5, vote: 2, replica });
  store.committed(SHARD, entries(1, 60, 100), describeEntry);
  await store.checkpoint(SHARD, replica, meta(50), chunksOf('state'));
  await store.close();
  return directory;
}

/** Everything that counts of a directory's data, as text. */
async function picture(directory: string): Promise<string> {
  const { store, recovered } = await openWhole(directory);
  const [shard] = recovered;
  if (shard !== undefined) store.committed(SHARD, shard.entries, describeEntry);
  const read = shard === undefined ? [] : await readAll(store, 1);
  await store.close();
  return JSON.stringify({ ...shard, entries: indexes(shard?.entries ?? []), read: read.length });
}

async function loseAndStartOver(directory: string): Promise<void> {
  rmSync(join(directory, 'journal'), { recursive: true });
  const found = await openNodeStore(storeOptions(directory));
  if (found.type !== 'lost') throw new Error('not lost');
  await (await found.startOver()).store.close();
}

describe('data that may not be used any more', () => {
  test('is set aside whole, and can be put back', async () => {
    const directory = await lived();
    const before = await picture(directory);
    const { startOver } = await openWhole(directory);
    const over = await startOver();
    expect(over.recovered).toEqual([]);
    await over.store.close();
    expect(await listSetAside(files, directory)).toMatchObject([{ number: 1, identity: { bootNumber: 3 } }]);
    await restoreSetAside(files, directory, 1);
    expect(await picture(directory)).toBe(before);
    const { store, identity } = await openWhole(directory);
    await store.close();
    expect(identity.bootNumber).toBe(5);
  });

  test('is set aside at the start after the cluster gave this node new replicas, and only then', async () => {
    const directory = await lived();
    const before = await picture(directory);
    const { store } = await openWhole(directory);
    await store.identity.update({ isReplaced: true });
    await store.close();
    const found = await openNodeStore(storeOptions(directory));
    if (found.type !== 'lost') throw new Error('not lost');
    expect(found.reason).toContain('new replicas');
    const { store: empty, identity } = await found.startOver();
    expect(identity.losses).toEqual([identity.bootNumber]);
    await empty.close();
    const next = await openWhole(directory);
    expect(next.recovered).toEqual([]);
    await next.store.close();
    await restoreSetAside(files, directory, 1);
    expect(await picture(directory)).toBe(before);
  });

  test('stays when more is lost before the first loss was made good', async () => {
    const directory = await lived();
    const first = await openWhole(directory);
    await (await first.startOver()).store.close();
    await lived(directory, 99 as typeof REPLICA);
    await loseAndStartOver(directory);
    expect((await listSetAside(files, directory)).map(({ number }) => number)).toEqual([1, 2]);
    await restoreSetAside(files, directory, 1);
    expect(await picture(directory)).toContain(`"replica":${REPLICA}`);
  });

  test('goes only when it is told to', async () => {
    const directory = await lived();
    await loseAndStartOver(directory);
    await (await openWhole(directory)).store.close();
    expect(await listSetAside(files, directory)).toHaveLength(1);
    await removeSetAside(files, directory);
    expect(existsSync(join(directory, 'set-aside'))).toBe(false);
    await removeSetAside(files, directory);
  });

  test('is not put back when its journal is damaged', async () => {
    const directory = await lived();
    const journal = join(directory, 'journal');
    for (const name of readdirSync(journal)) {
      const bytes = readFileSync(join(journal, name));
      bytes.fill(0, 512, 5_000);
      writeFileSync(join(journal, name), bytes);
    }
    const found = await openNodeStore(storeOptions(directory));
    if (found.type !== 'lost') throw new Error('not lost');
    await (await found.startOver()).store.close();
    const names = readdirSync(join(directory, 'set-aside', '1'));
    await expect(restoreSetAside(files, directory, 1)).rejects.toThrow(/this node needs new replicas/);
    expect(readdirSync(join(directory, 'set-aside', '1'))).toEqual(names);
  });

  /** Begins anew, until the `limit`-th change of the disk; false: it got to its end. */
  async function killedWhileStartingOver(directory: string, limit: number): Promise<boolean> {
    const unlocks: (() => Promise<void>)[] = [];
    const lock = async (path: string): Promise<() => Promise<void>> => {
      const unlock = await lockDirectory(path);
      unlocks.push(unlock);
      return unlock;
    };
    const point = new CrashPoint(limit);
    const found = await openNodeStore(storeOptions(directory, { files: crashingFiles(files, point), lock }));
    const ended = found.startOver().then(async ({ store }) => {
      await store.close();
      return false;
    });
    const isKilled = await Promise.race([ended, point.died.then(() => true)]);
    for (const unlock of unlocks) await unlock();
    await point.closeFiles();
    return isKilled;
  }

  /** Names of all files of a store. */
  const filesOf = (directory: string): string[] =>
    ['journal', 'segments', 'images'].flatMap((part) =>
      (readdirSync(join(directory, part), { recursive: true }) as string[]).map((name) => join(part, name)),
    );

  test('is in one place, whole, wherever the process is killed', async () => {
    const origin = await lived();
    // With a damaged identity nothing is written before the data is set aside.
    writeFileSync(join(origin, 'identity'), 'damaged');
    const before = filesOf(origin);
    const outcomes = new Set<string>();
    let isKilled = true;
    for (let limit = 8; isKilled; limit++) {
      const directory = temporaryDirectory();
      cpSync(origin, directory, { recursive: true });
      isKilled = await killedWhileStartingOver(directory, limit);
      const next = await openNodeStore(storeOptions(directory));
      outcomes.add(next.type);
      if (next.type === 'lost') expect(filesOf(directory), `killed at change ${limit}`).toEqual(before);
      const { store } = next.type === 'lost' ? await next.startOver() : next;
      await store.close();
      expect(filesOf(join(directory, 'set-aside', '1')), `killed at change ${limit}`).toEqual(before);
    }
    expect([...outcomes]).toEqual(['lost', 'open']);
  }, 60_000);
});
