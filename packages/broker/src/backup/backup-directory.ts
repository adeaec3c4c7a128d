import { createHash } from 'node:crypto';
import type { ShardId } from '@seriatim/multiraft';
import { DirectoryStore } from './directory-store.ts';
import { parseShardFile, type RunId, shardKey } from './file-names.ts';
import { joinParts, splitParts } from './parts.ts';
import type { BackupStore } from './store.ts';

/** A backup can't be made, read or restored. The message says why, and what to do. */
export class BackupError extends Error {
  override readonly name = 'BackupError';
}

/** A file is missing, or is not as it was written. */
export class BackupDamage extends BackupError {}

/** A location holds no backup, or S3 is not set up for it: no region, credentials or bucket. */
export class BackupAbsent extends BackupError {}

/** A remote store did not hand out a file, which may well be sound. */
export class BackupUnreachable extends BackupError {}

/** The cluster does not continue the earlier backup, for example after a recovery. */
export class OtherHistory extends BackupError {}

/** For `catch`: passes on every error but a {@link BackupDamage}. */
export function nullIfDamaged(error: unknown): null {
  if (error instanceof BackupDamage) return null;
  throw error;
}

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
  /** Repeats what `meta` says, in case that gets damaged. Earlier releases wrote none. */
  readonly metaPosition?: MetaPosition | undefined;
  readonly partitions: readonly PartitionCopy[];
}

/** How a {@link BackupDirectory} works. */
export interface BackupFileOptions {
  /** Reads old files to find damage, even in a bucket. Otherwise only their sizes count there. */
  readonly repair?: boolean | undefined;
  /** Gets the bytes of all files that were read or written so far. */
  readonly onProgress?: ((bytes: number) => void) | undefined;
}

/**
 * The files in `shards/` of a location, whose content never changes. A run adds files, replaces
 * `manifest` in one step, and only then removes files.
 */
export class BackupDirectory {
  readonly store: BackupStore;
  readonly path: string;
  readonly #options: BackupFileOptions;
  /** Names of the files that this object has written, or has read without damage. */
  readonly #sound = new Set<string>();
  readonly #created = new Set<string>();
  /** The files of the parent backup, by their names without a run. */
  #inherited = new Map<string | undefined, string>();
  #run: RunId | null = null;
  /** The files that existed before this object's first write. */
  #sizes: ReadonlyMap<string, number> | undefined;
  #movedBytes = 0;

  /** A string is the path of a directory. */
  constructor(store: BackupStore | string, options: BackupFileOptions = {}) {
    this.store = typeof store === 'string' ? new DirectoryStore(store) : store;
    this.path = this.store.location;
    this.#options = options;
  }

  /** Puts `run` into the names of new files, unless `parent` has a file with the same content. */
  beginRun(run: RunId, parent: Manifest | null): void {
    const files = parent === null ? [] : filesOf(parent);
    this.#inherited = new Map(files.map(({ name }) => [parseShardFile(name)?.contentName, name]));
    this.#run = run;
  }

  /** Call it before a manifest is written, because even a write that fails may take effect. */
  keepWritten(): void {
    this.#created.clear();
  }

  /** Removes what this object has added since {@link keepWritten}, as far as it can. */
  async discard(): Promise<void> {
    await this.store.delete([...this.#created].map(shardKey)).catch(() => {});
  }

  async write(shard: ShardId, kind: 'image' | 'segment', parts: readonly Uint8Array[]): Promise<BackupFile> {
    const bytes = joinParts(parts);
    const stem = `${shard}-${sha256(bytes)}`;
    const inherited = this.#inherited.get(`${stem}.${kind}`);
    const name = inherited ?? (this.#run === null ? `${stem}.${kind}` : `${stem}-${this.#run}.${kind}`);
    if (inherited === undefined && (await this.#sizeOf(name)) === undefined) this.#created.add(name);
    await this.store.put(shardKey(name), bytes);
    this.#noteSound(name, bytes);
    return { name, bytes: bytes.length };
  }

  /** Returns the parts of a file. Throws a {@link BackupDamage} unless it is as it was written. */
  async read(file: BackupFile): Promise<Uint8Array[]> {
    const bytes = await this.store.get(shardKey(file.name)).catch((cause: NodeJS.ErrnoException) => {
      if (this.store.isRemote) throw new BackupUnreachable(cause.message, { cause });
      throw this.#damage(file, `can't be read: ${cause.code}`);
    });
    if (bytes === null || bytes.length !== file.bytes) throw this.#wrongSize(file, bytes?.length);
    if (!file.name.includes(sha256(bytes)))
      throw this.#damage(file, 'has a wrong checksum, so it is damaged');
    this.#noteSound(file.name, bytes);
    return splitParts(bytes);
  }

  /** Says what is wrong with a file; null: nothing. See {@link BackupFileOptions.repair}. */
  async findDamage(file: BackupFile): Promise<string | null> {
    if (this.#sound.has(file.name)) return null;
    if (this.store.isRemote && !this.#options.repair) {
      const bytes = await this.#sizeOf(file.name);
      return bytes === file.bytes ? null : this.#wrongSize(file, bytes).message;
    }
    try {
      await this.read(file);
      return null;
    } catch (error) {
      if (error instanceof BackupDamage) return error.message;
      throw error;
    }
  }

  async #sizeOf(name: string): Promise<number | undefined> {
    this.#sizes ??= new Map((await this.store.list('shards')).map((file) => [file.name, file.bytes]));
    return this.#sizes.get(name);
  }

  #noteSound(name: string, { length }: Uint8Array): void {
    this.#sound.add(name);
    this.#movedBytes += length;
    this.#options.onProgress?.(this.#movedBytes);
  }

  #wrongSize(file: BackupFile, bytes: number | undefined): BackupDamage {
    return this.#damage(file, bytes === undefined ? 'is missing' : `has ${bytes} bytes, not ${file.bytes}`);
  }

  #damage({ name }: BackupFile, problem: string): BackupDamage {
    return new BackupDamage(`${this.path}/${shardKey(name)} ${problem}`);
  }
}

export const bytesOf = (manifest: Manifest): number =>
  filesOf(manifest).reduce((sum, { bytes }) => sum + bytes, 0);

export const filesOf = ({ meta, partitions }: Manifest): readonly BackupFile[] => [
  meta,
  ...partitions.flatMap(({ image, segments }) => [image, ...segments]),
];

export const sha256 = (content: Uint8Array | string): string =>
  createHash('sha256').update(content).digest('hex');
