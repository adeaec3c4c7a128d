import { join } from 'node:path/posix';
import type { ShardId } from '@seriatim/multiraft';
import { unlinkIfThere } from '../files/file-operations.ts';
import { type FileSystem, StorageError } from '../files/ports.ts';
import {
  ImageFileWriter,
  type ImageSubject,
  imageFileName,
  imageNameOf,
  readChunks,
  readFooter,
  type StoredImage,
  soundChunks,
} from './image-file.ts';

/**
 * Number of attempts to read an image at start before it counts as unreadable. A disk may fail for
 * a moment.
 */
const READS_MAX = 3;

/**
 * Stores the state images of all shards, each in its own file. Each new image of a shard has a
 * higher generation. The store keeps the previous image until the new one is durable, and returns
 * only images that are complete and undamaged.
 */
export class ImageStore {
  readonly #files: FileSystem;
  readonly #directory: string;
  readonly #newest = new Map<ShardId, StoredImage>();
  /** Generations that have a file, damaged ones included. */
  readonly #stored = new Map<ShardId, Set<number>>();
  /** Highest generation ever used. */
  readonly #highest = new Map<ShardId, number>();

  private constructor(files: FileSystem, directory: string) {
    this.#files = files;
    this.#directory = directory;
  }

  /**
   * Finds the newest complete image of each shard. Removes older images and unfinished files.
   * `damage` lists images that are damaged or can't be read. They stay until a newer image replaces
   * them, and the next start tries them again.
   */
  static async open(
    files: FileSystem,
    directory: string,
  ): Promise<{ readonly images: ImageStore; readonly damage: readonly string[] }> {
    await files.makeDirectory(directory);
    const images = new ImageStore(files, directory);
    const damage: string[] = [];
    for (const name of await files.list(directory)) {
      const image = imageNameOf(name);
      if (image !== null) images.#note(image.shard, image.generation);
      else if (name.endsWith('.new')) await files.unlink(join(directory, name));
    }
    for (const [shard, generations] of images.#stored) {
      for (const generation of [...generations].sort((a, b) => b - a)) {
        const found = await images.#soundOrReason(shard, generation);
        if (typeof found !== 'string') {
          await images.adopt(found);
          break;
        }
        damage.push(`${join(directory, imageFileName({ shard, generation }))}: ${found}, it is not used`);
      }
    }
    return { images, damage };
  }

  /** The newest complete image of a shard. */
  newest(shard: ShardId): StoredImage | undefined {
    return this.#newest.get(shard);
  }

  /** Shards that have an image, sound or not. */
  shards(): Iterable<ShardId> {
    return this.#stored.keys();
  }

  /** Begins a new image of a shard. */
  write(subject: ImageSubject): ImageFileWriter {
    const generation = (this.#highest.get(subject.shard) ?? 0) + 1;
    this.#highest.set(subject.shard, generation);
    return new ImageFileWriter(this.#files, this.#directory, subject, generation);
  }

  /**
   * Registers a completed image. The newest one becomes the shard's image, and older ones are
   * removed.
   */
  async adopt(footer: StoredImage): Promise<void> {
    const { shard, generation } = footer;
    this.#note(shard, generation);
    const newest = Math.max(generation, this.#newest.get(shard)?.generation ?? 0);
    if (newest === generation) this.#newest.set(shard, footer);
    for (const stored of this.#stored.get(shard) ?? []) {
      if (stored < newest) await this.#unlink(shard, stored);
    }
  }

  /**
   * Reads the newest image of a shard and verifies each chunk. `chunks` throws a StorageError of
   * code `io` at a damaged chunk. It does the same if a newer image replaced this one before the
   * first chunk was read.
   */
  read(shard: ShardId): { readonly footer: StoredImage; readonly chunks: AsyncIterable<Uint8Array> } | null {
    const footer = this.#newest.get(shard);
    if (footer === undefined) return null;
    return { footer, chunks: readChunks(this.#files, this.#directory, footer) };
  }

  /**
   * Whether the newest image of a shard can still be read completely. Calls `pace` after each chunk
   * with its length.
   */
  async isSound(shard: ShardId, pace: (bytes: number) => Promise<void>): Promise<boolean> {
    const checked = this.#newest.get(shard);
    if (checked === undefined) return true;
    const isSound = await this.#sound(shard, checked.generation, pace).then(
      (footer) => footer !== null,
      (error: unknown) => {
        if (error instanceof StorageError && error.code !== 'closed') return false;
        throw error;
      },
    );
    // A newer image may have replaced it meanwhile. Then its file is gone.
    return isSound || this.#newest.get(shard) !== checked;
  }

  /** Removes every image of a shard. */
  async remove(shard: ShardId): Promise<void> {
    this.#newest.delete(shard);
    for (const generation of this.#stored.get(shard) ?? []) await this.#unlink(shard, generation);
    this.#stored.delete(shard);
    await this.#files.syncDirectory(this.#directory);
  }

  /** The footer of an image that is whole, or why it can't be used. */
  async #soundOrReason(shard: ShardId, generation: number): Promise<StoredImage | string> {
    for (let reads = 1; ; reads++) {
      try {
        return (await this.#sound(shard, generation)) ?? 'damaged';
      } catch (error) {
        if (!(error instanceof StorageError && error.code === 'io')) throw error;
        if (reads === READS_MAX) return `can't be read (${error.message})`;
      }
    }
  }

  /** The footer of an image that is whole. */
  async #sound(
    shard: ShardId,
    generation: number,
    pace: (bytes: number) => Promise<void> = async () => {},
  ): Promise<StoredImage | null> {
    const footer = await readFooter(this.#files, this.#directory, { shard, generation });
    if (footer === null) return null;
    for await (const chunk of soundChunks(this.#files, this.#directory, footer)) {
      if (chunk === null) return null;
      await pace(chunk.length);
    }
    return footer;
  }

  async #unlink(shard: ShardId, generation: number): Promise<void> {
    await unlinkIfThere(this.#files, join(this.#directory, imageFileName({ shard, generation })));
    this.#stored.get(shard)?.delete(generation);
  }

  #note(shard: ShardId, generation: number): void {
    const stored = this.#stored.get(shard) ?? new Set();
    this.#stored.set(shard, stored.add(generation));
    this.#highest.set(shard, Math.max(this.#highest.get(shard) ?? 0, generation));
  }
}
