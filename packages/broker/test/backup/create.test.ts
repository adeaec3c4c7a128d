import {
  existsSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { link } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { META_SHARD, type NodeId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { expect, it, onTestFinished, vi } from 'vitest';
import { BackupDirectory } from '../../src/backup/backup-directory.ts';
import { manifestOf, readCatalog, readMeta } from '../../src/backup/catalog.ts';
import { createBackup } from '../../src/backup/create.ts';
import { DirectoryStore } from '../../src/backup/directory-store.ts';
import { identityOf } from '../../src/backup/manifest-names.ts';
import { listBackups, openBackup } from '../../src/backup/open-backup.ts';
import { joinParts } from '../../src/backup/parts.ts';
import { restoredMeta } from '../../src/backup/restored-meta.ts';
import type { BackupSource } from '../../src/backup/shard-copier.ts';
import { verifyBackup } from '../../src/backup/verify.ts';
import { writeImage } from '../../src/meta/image.ts';
import { MetaTables } from '../../src/meta/meta-tables.ts';
import { writeSingleBackup } from './earlier/single-backup.ts';

vi.mock('node:fs/promises', { spy: true });

/** A cluster without topics at a meta index. A recovery has set `generationOffset`. */
function clusterAt(index: number, generationOffset?: number, clusterId = 'shop'): BackupSource {
  const tables = Object.assign(new MetaTables(), { clusterId, generationOffset });
  const answers: Record<string, unknown> = {
    ReadShardImage: { page: joinParts([Uint8Array.of(1), ...writeImage(tables, index as Index)]) },
    TakeCut: { clusterId, timeMs: 1, positions: [{ shard: META_SHARD, index }] },
  };
  return async (name) => answers[name] as never;
}

/** A directory with a single backup, as an earlier release has left it. */
async function backupAt50(featureLevel: 7 | 8) {
  const path = mkdtempSync(join(tmpdir(), 'seriatim-backup-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  await createBackup(clusterAt(50), path);
  const { manifest } = await openBackup(path);
  const meta = { ...manifest.meta, name: manifest.meta.name.replace(/-1-\w+\./, '.') };
  const metaFile = join(path, 'shards', meta.name);
  renameSync(join(path, 'shards', manifest.meta.name), metaFile);
  writeSingleBackup(path, { ...manifest, meta, ...(featureLevel === 7 && { metaPosition: undefined }) });
  return { path, metaFile };
}

const FULL_COPY = expect.arrayContaining([expect.stringContaining('a full copy beside them')]);

it.each([clusterAt(60, 5_000), clusterAt(40)])(
  'knows another history although the meta image is damaged: %#',
  async (source) => {
    const { path, metaFile } = await backupAt50(8);
    truncateSync(metaFile, 20);
    expect(await createBackup(source, path)).toMatchObject({ backups: 2, notes: FULL_COPY });
  },
);

it('copies a damaged meta image again', async () => {
  const { path, metaFile } = await backupAt50(8);
  truncateSync(metaFile, 20);
  expect((await createBackup(clusterAt(60), path)).repaired).toEqual([expect.stringContaining(metaFile)]);
  expect(await verifyBackup(path)).toEqual({ timeMs: 1, topics: [] });
});

it('leaves no file of a failed run beside the earlier backup', async () => {
  const { path } = await backupAt50(8);
  const files = readdirSync(join(path, 'shards'));
  class FullStore extends DirectoryStore {
    override async put(key: string, bytes: Uint8Array): Promise<void> {
      await super.put(key, bytes);
      throw new Error('no space left');
    }
  }
  // At the same index, the run writes a file that the earlier backup needs.
  for (const index of [50, 60]) {
    await expect(createBackup(clusterAt(index), new FullStore(path))).rejects.toThrow('no space left');
    expect(readdirSync(join(path, 'shards'))).toEqual(files);
  }
});

it('continues a backup of feature level 7 only in the same history', async () => {
  expect((await createBackup(clusterAt(60, 5_000), (await backupAt50(7)).path)).notes).toEqual(FULL_COPY);
  expect((await createBackup(clusterAt(60), (await backupAt50(7)).path)).notes).not.toEqual(FULL_COPY);
});

it('leaves a backup of feature level 7 alone if its meta image is damaged', async () => {
  const { path, metaFile } = await backupAt50(7);
  truncateSync(metaFile, 20);
  const files = readdirSync(join(path, 'shards'));
  await expect(createBackup(clusterAt(60), path)).rejects.toThrow('keep the backup');
  expect(readdirSync(join(path, 'shards'))).toEqual(files);
});

it.each([
  { target: 'new/shop', added: [], left: [] },
  { target: '.', added: [], left: [] },
  { target: 'new/shop', added: ['new/notes'], left: ['new', 'new/notes'] },
])(
  'removes only the empty directories that a refused run has created: %j',
  async ({ target, added, left }) => {
    const parent = mkdtempSync(join(tmpdir(), 'seriatim-backup-'));
    onTestFinished(() => rmSync(parent, { recursive: true }));
    const refusing: BackupSource = async () => {
      for (const name of added) writeFileSync(join(parent, name), '');
      throw new Error('refused');
    };
    await expect(createBackup(refusing, join(parent, target))).rejects.toThrow('refused');
    expect(readdirSync(parent, { recursive: true })).toEqual(left);
  },
);

const KEEP = { keepMs: 1_000 };

function restoredFrom(clusterId: string) {
  const image = writeImage(Object.assign(new MetaTables(), { clusterId }), 50 as Index);
  const order = { backup: clusterId, nodes: [1 as NodeId], labels: new Map(), topics: [] };
  const { tables, index } = restoredMeta(image, order);
  return { id: tables.clusterId, source: clusterAt(index, 0, tables.clusterId) };
}
const { id: RESTORED_ID, source: RESTORED } = restoredFrom('shop');

/** Reads the meta state of each backup, and returns its index. */
async function indexesIn(path: string): Promise<number[]> {
  const directory = new BackupDirectory(path);
  const catalog = await readCatalog(directory);
  const indexes: number[] = [];
  for (const { run } of catalog.entries)
    indexes.push((await readMeta(directory, await manifestOf(directory.store, catalog, run))).appliedIndex);
  return indexes;
}

it('refuses a cluster that was restored from an unrelated backup', async () => {
  const { path } = await backupAt50(8);
  const joining = createBackup(restoredFrom('other').source, path, undefined, KEEP);
  await expect(joining).rejects.toThrow(/use another directory$/);
  expect(await indexesIn(path)).toEqual([50]);
});

it.each([true, false])('leaves no name that released commands remove; hard links: %s', async (hasLinks) => {
  const { path, metaFile } = await backupAt50(8);
  if (!hasLinks) vi.mocked(link).mockRejectedValueOnce(new Error('not supported'));
  await createBackup(clusterAt(50), path, undefined, KEEP);
  expect(existsSync(metaFile)).toBe(false);
  expect(await new DirectoryStore(path).list('shards')).toHaveLength(1);
  rmSync(join(path, 'manifest'));
  expect(await indexesIn(path)).toEqual([50, 50]);
});

it('knows a single backup as the same one after a history has adopted it', async () => {
  const { path } = await backupAt50(8);
  const before = identityOf((await openBackup(path)).manifest);
  await createBackup(clusterAt(60), path, undefined, KEEP);
  const directory = new BackupDirectory(path);
  const catalog = await readCatalog(directory);
  const manifests = await Promise.all(
    catalog.entries.map(({ run }) => manifestOf(directory.store, catalog, run)),
  );
  expect(manifests.map((manifest) => identityOf(manifest) === before)).toEqual([true, false]);
});

it('removes its copies if the disk fills while a history adopts a single backup', async () => {
  const { path } = await backupAt50(8);
  class FullStore extends DirectoryStore {
    override async link(key: string, newKey: string): Promise<void> {
      await super.link(key, newKey);
      throw new Error('no space');
    }
  }
  await expect(createBackup(clusterAt(50), new FullStore(path), undefined, KEEP)).rejects.toThrow('no space');
  expect(await new DirectoryStore(path).list('shards')).toHaveLength(1);
  expect(await indexesIn(path)).toEqual([50]);
});

it('begins a history although the single backup lacks a file', async () => {
  const { path, metaFile } = await backupAt50(8);
  rmSync(metaFile);
  await createBackup(clusterAt(60), path, undefined, KEEP);
  expect(await verifyBackup(path)).toEqual({ timeMs: 1, topics: [] });
});

it('lets a recovered or restored cluster join a history, but not a new one', async () => {
  const { path } = await backupAt50(8);
  await createBackup(clusterAt(60, 5_000), path, undefined, KEEP);
  await expect(createBackup(clusterAt(70, 0, 'new'), path, undefined, KEEP)).rejects.toThrow('not of new');
  await expect(createBackup(RESTORED, path)).rejects.toThrow('or --keep to have both');
  await createBackup(RESTORED, path, undefined, KEEP);
  expect((await listBackups(path)).map(({ clusterId }) => clusterId)).toEqual(['shop', 'shop', RESTORED_ID]);
  expect((await indexesIn(path))[0]).toBe(50);
});

it.each([0, 1, 2, 3, 4])(
  'keeps a single backup if write %i of the first run with keepMs fails',
  async (at) => {
    const { path } = await backupAt50(8);
    let writes = 0;
    class FailingStore extends DirectoryStore {
      override async put(key: string, bytes: Uint8Array): Promise<void> {
        if (writes++ === at) throw new Error('no space left');
        await super.put(key, bytes);
      }
    }
    await expect(createBackup(clusterAt(60), new FailingStore(path), undefined, KEEP)).rejects.toThrow(
      'no space',
    );
    expect(await verifyBackup(path)).toEqual({ timeMs: 1, topics: [] });
    // Only the catalog was left to write, so the failed run has made a whole backup.
    const backups = at === 4 ? 3 : 2;
    expect(await createBackup(clusterAt(70), path, undefined, KEEP)).toMatchObject({ backups });
    expect(await new DirectoryStore(path).list('shards')).toHaveLength(backups);
    expect((await indexesIn(path))[0]).toBe(50);
  },
);

it.each([30_000, undefined])(
  'keeps the period %s of a cluster apart from that of a trial',
  async (keepMs) => {
    const { path } = await backupAt50(8);
    await createBackup(clusterAt(60), path, undefined, { keepMs });
    await createBackup(RESTORED, path, undefined, KEEP);
    for (const index of [70, 80]) expect((await createBackup(clusterAt(index), path)).removedBackups).toBe(0);
    const { entries } = await readCatalog(new BackupDirectory(path));
    expect(entries.at(-1)?.keepMs).toBe(keepMs ?? 7 * 86_400_000);
  },
);

it.each([false, true])('only warns if a deletion fails after the commit; remote: %s', async (isRemote) => {
  const { path, metaFile } = await backupAt50(8);
  const store = Object.assign(new DirectoryStore(path), { isRemote });
  const deletion = vi.spyOn(store, 'delete').mockImplementation(async (keys) => {
    if (keys.length > 0) throw new Error('denied');
  });
  expect((await createBackup(clusterAt(60), store)).notes.at(-1)).toMatch(/^warning: .*denied/);
  expect(await verifyBackup(path)).toEqual({ timeMs: 1, topics: [] });
  deletion.mockRestore();
  expect((await createBackup(clusterAt(70), store)).notes.join()).not.toContain('warning');
  expect(existsSync(metaFile)).toBe(false);
});
