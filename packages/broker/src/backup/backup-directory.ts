import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { ShardId } from '@seriatim/multiraft';
import { lockDirectory, nodeFileSystem, readSmallFile, writeSmallFile } from '@seriatim/storage';
import { joinParts, splitParts } from './parts.ts';

const VERSION = 1;
/** A node's journal may be on the same disk, and then waits for each sync of this many bytes. */
const SYNC_BYTES = 1024 * 1024;
/** Only files with such names are ever removed. */
const OWN_FILE = /^\d+-[0-9a-f]{64}\.(?:image|segment)(?:\.new)?$/;

/** A backup can't be made, read or restored. The message says why, and what to do. */
export class BackupError extends Error {
  override readonly name = 'BackupError';
}

/** Refuses to replace a backup whose messages the cluster may no longer have. */
export const otherHistory = (path: string, why: string): BackupError =>
  new BackupError(
    `${path} holds another history of this cluster: ${why}. It may have the only copy of some messages; keep it, and use another directory`,
  );

/** A file of a backup. Its name has the SHA-256 of its content. */
export interface BackupFile {
  readonly name: string;
  readonly bytes: number;
}

/** A file with the entries of a partition up to `last`, as pieces. */
export interface BackupSegment extends BackupFile {
  readonly last: number;
}

/** A partition in a backup: its state at `index`, and the entries that retention kept then. */
export interface PartitionCopy {
  readonly shard: ShardId;
  readonly index: number;
  readonly term: number;
  readonly image: BackupFile;
  readonly segments: readonly BackupSegment[];
  /** The last command. The next run checks with it that the cluster still has the same history. */
  readonly probe: { readonly index: number; readonly hash: string } | null;
}

/** How far a meta state has come, and in which history. */
export interface MetaPosition {
  readonly history: string;
  readonly appliedIndex: number;
  readonly nextShard: number;
}

/** Says what belongs to a backup. */
export interface Manifest {
  readonly clusterId: string;
  /** The moment of the cut, milliseconds since 1970. */
  readonly timeMs: number;
  /** The image of the meta shard. */
  readonly meta: BackupFile;
  /** Repeats what `meta` says, in case that gets damaged. Programs of feature level 7 omit it. */
  readonly metaPosition?: MetaPosition | undefined;
  readonly partitions: readonly PartitionCopy[];
}

/**
 * The files of a backup: `manifest`, and in `shards/` files that never change. A run adds files,
 * replaces the manifest in one step, and only then removes files.
 */
export class BackupDirectory {
  readonly path: string;
  readonly #manifest: string;
  readonly #shards: string;
  /** Names of the files that this object has written, or has read without damage. */
  readonly #sound = new Set<string>();
  readonly #created = new Set<string>();
  /** The outermost directory that `lock` has created, until the first commit. */
  #createdDirectory: string | undefined;

  constructor(path: string) {
    this.path = resolve(path);
    this.#manifest = join(this.path, 'manifest');
    this.#shards = join(this.path, 'shards');
  }

  /** Creates the directory and keeps other writers off. The returned function unlocks it. */
  async lock(): Promise<() => Promise<void>> {
    this.#createdDirectory = await mkdir(this.#shards, { recursive: true, mode: 0o700 });
    return lockDirectory(this.#shards);
  }

  /** Null: no run has been completed here. */
  async findManifest(): Promise<Manifest | null> {
    const file = await readSmallFile(nodeFileSystem(), this.#manifest);
    if (file.type === 'missing') return null;
    if (file.type === 'damaged') {
      throw new BackupError(`${this.#manifest} is damaged; use another backup, or another directory`);
    }
    const { version, ...manifest } = JSON.parse(file.text) as Manifest & { readonly version: number };
    if (version === VERSION) return manifest;
    throw new BackupError(`the backup has version ${version}, this program reads ${VERSION}: upgrade it`);
  }

  async manifest(): Promise<Manifest> {
    const manifest = await this.findManifest();
    if (manifest !== null) return manifest;
    throw new BackupError(`${this.#manifest} is missing, so this directory holds no complete backup`);
  }

  /** Makes this the directory's backup, and removes the files that it does not need. */
  async commit(manifest: Manifest): Promise<void> {
    // From here on, either manifest may be the one on disk.
    this.#created.clear();
    this.#createdDirectory = undefined;
    const files = nodeFileSystem();
    await files.syncDirectory(this.#shards);
    await writeSmallFile(files, this.#manifest, JSON.stringify({ version: VERSION, ...manifest }));
    const needed = new Set(filesOf(manifest).map(({ name }) => name));
    for (const name of await readdir(this.#shards)) {
      if (OWN_FILE.test(name) && !needed.has(name)) await rm(join(this.#shards, name));
    }
  }

  /** Removes what this object has added since its last commit, as far as it can. Needs the lock. */
  async discard(): Promise<void> {
    await Promise.allSettled([...this.#created].map((path) => rm(path)));
    await this.#removeCreatedDirectories().catch(() => {});
  }

  /** Rejects at the first directory into which somebody else has put a file. */
  async #removeCreatedDirectories(): Promise<void> {
    const outermost = this.#createdDirectory;
    if (outermost === undefined) return;
    await rm(join(this.#shards, 'lock'), { recursive: true });
    for (let path = this.#shards; path.startsWith(outermost); path = dirname(path)) await rmdir(path);
  }

  async write(shard: ShardId, kind: 'image' | 'segment', parts: readonly Uint8Array[]): Promise<BackupFile> {
    const bytes = joinParts(parts);
    const name = `${shard}-${sha256(bytes)}.${kind}`;
    const path = join(this.#shards, name);
    this.#created.add(`${path}.new`);
    if (!existsSync(path)) this.#created.add(path);
    await writeInPieces(`${path}.new`, bytes);
    await rename(`${path}.new`, path);
    this.#sound.add(name);
    return { name, bytes: bytes.length };
  }

  /** Returns the parts of a file. Throws a {@link BackupError} unless it is as it was written. */
  async read(file: BackupFile): Promise<Uint8Array[]> {
    const path = join(this.#shards, file.name);
    const bytes = await readFile(path).catch(({ code }: NodeJS.ErrnoException) => {
      throw new BackupError(`${path} ${code === 'ENOENT' ? 'is missing' : `can't be read: ${code}`}`);
    });
    if (bytes.length !== file.bytes)
      throw new BackupError(`${path} has ${bytes.length} bytes, not ${file.bytes}`);
    if (!file.name.includes(sha256(bytes)))
      throw new BackupError(`${path} has a wrong checksum, so it is damaged`);
    this.#sound.add(file.name);
    return splitParts(bytes);
  }

  /** Says what is wrong with the first of these files that is damaged; null: all are sound. */
  async findDamage(files: readonly BackupFile[]): Promise<string | null> {
    try {
      for (const file of files) if (!this.#sound.has(file.name)) await this.read(file);
      return null;
    } catch (error) {
      if (error instanceof BackupError) return error.message;
      throw error;
    }
  }
}

async function writeInPieces(path: string, bytes: Uint8Array): Promise<void> {
  await writeFile(path, bytes.subarray(0, SYNC_BYTES), { flush: true });
  for (let at = SYNC_BYTES; at < bytes.length; at += SYNC_BYTES)
    await writeFile(path, bytes.subarray(at, at + SYNC_BYTES), { flag: 'a', flush: true });
}

export const filesOf = ({ meta, partitions }: Manifest): readonly BackupFile[] => [
  meta,
  ...partitions.flatMap(({ image, segments }) => [image, ...segments]),
];

export const sha256 = (content: Uint8Array | string): string =>
  createHash('sha256').update(content).digest('hex');
