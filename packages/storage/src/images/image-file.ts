/** One image in a file of its own: written once, front to back, and read the same way. */

import { join } from 'node:path/posix';
import type { ShardId } from '@seriatim/multiraft';
import type { ReplicaId, SnapshotMeta } from '@seriatim/raft';
import { reading } from '../files/file-operations.ts';
import { type FileSystem, type OpenFile, StorageError } from '../files/ports.ts';
import { invariant } from '../runtime/invariant.ts';
import {
  addChecksum,
  CHUNK_BYTES_MAX,
  CHUNK_HEADER_BYTES,
  chunkChecksum,
  decodeChunk,
  decodeFooter,
  encodeChunkHeader,
  encodeFooter,
  FOOTER_BYTES_MAX,
  FOOTER_LENGTH_BYTES,
  type ImageFooter,
  type ImageName,
  type SegmentPosition,
} from './image-format.ts';

/**
 * Bytes that gather before they are written and synced. This limits the memory used and the
 * duration of one sync.
 */
const BATCH_BYTES = 1024 * 1024;
/** One read gives several chunks. */
const READ_BYTES = 8 * (CHUNK_HEADER_BYTES + CHUNK_BYTES_MAX);
/** The same for a paced image. The journal's write waits for a sync on the same disk. */
const PACED_BATCH_BYTES = 256 * 1024;
const IMAGE_SUFFIX = '.image';

/** The shard, replica and log position that an image belongs to. */
export interface ImageSubject {
  readonly shard: ShardId;
  readonly replica: ReplicaId;
  readonly meta: SnapshotMeta;
}

/** A complete image on disk. */
export interface StoredImage extends ImageFooter {
  /** The size of its file. */
  readonly bytes: number;
}

/** Name of an image's file. */
export function imageFileName({ shard, generation }: ImageName): string {
  return `${shard}.${generation}${IMAGE_SUFFIX}`;
}

/** Parses the file name of an image. Returns null if it is another file. */
export function imageNameOf(file: string): ImageName | null {
  const match = /^(\d+)\.(\d+)\.image$/.exec(file);
  return match === null ? null : { shard: Number(match[1]) as ShardId, generation: Number(match[2]) };
}

/**
 * Writes one image: chunks in order, then the footer. The file gets its name when all of it is
 * durable.
 */
export class ImageFileWriter {
  readonly #files: FileSystem;
  readonly #directory: string;
  readonly #subject: ImageSubject;
  readonly #name: ImageName;
  #file: OpenFile | null = null;
  #position = 0;
  #parts: Uint8Array[] = [];
  #bytes = 0;
  #chunkCount = 0;
  #checksum = 0;

  constructor(files: FileSystem, directory: string, subject: ImageSubject, generation: number) {
    this.#files = files;
    this.#directory = directory;
    this.#subject = subject;
    this.#name = { shard: subject.shard, generation };
  }

  /** Adds the next chunk, which must not change any more. */
  async add(chunk: Uint8Array, isPaced = false): Promise<void> {
    invariant(
      chunk.length <= CHUNK_BYTES_MAX,
      `image chunk of ${chunk.length} bytes, at most ${CHUNK_BYTES_MAX}`,
    );
    const checksum = chunkChecksum(this.#name, this.#chunkCount++, chunk);
    this.#checksum = addChecksum(this.#checksum, checksum);
    this.#parts.push(encodeChunkHeader(chunk.length, checksum), chunk);
    this.#bytes += CHUNK_HEADER_BYTES + chunk.length;
    if (this.#bytes >= (isPaced ? PACED_BATCH_BYTES : BATCH_BYTES)) await this.#flush();
  }

  /** Makes the image durable under its name. */
  async complete(segments: SegmentPosition): Promise<StoredImage> {
    const { replica, meta } = this.#subject;
    const { shard, generation } = this.#name;
    const chunkCount = this.#chunkCount;
    const footer = { shard, generation, replica, meta, segments, chunkCount, checksum: this.#checksum };
    this.#parts.push(encodeFooter(footer));
    const file = await this.#flush();
    await file.close();
    await this.#files.rename(this.#temporary, join(this.#directory, imageFileName(this.#name)));
    await this.#files.syncDirectory(this.#directory);
    return { ...footer, bytes: this.#position };
  }

  /** Removes what was written. */
  async abort(): Promise<void> {
    this.#parts = [];
    if (this.#file === null) return;
    await this.#file.close();
    await this.#files.unlink(this.#temporary);
  }

  get #temporary(): string {
    return join(this.#directory, `${imageFileName(this.#name)}.new`);
  }

  async #flush(): Promise<OpenFile> {
    const parts = this.#parts;
    this.#parts = [];
    this.#bytes = 0;
    this.#file ??= await this.#files.create(this.#temporary);
    await this.#file.write(this.#position, parts);
    await this.#file.sync();
    this.#position += parts.reduce((sum, { length }) => sum + length, 0);
    return this.#file;
  }
}

/** The footer of an image's file; null: damaged, or of another image. */
export function readFooter(
  files: FileSystem,
  directory: string,
  name: ImageName,
): Promise<StoredImage | null> {
  return reading(files, join(directory, imageFileName(name)), async (file) => {
    const bytes = await file.size();
    const end = bytes - FOOTER_LENGTH_BYTES;
    if (end < 0) return null;
    const length = Buffer.from(await file.read(end, FOOTER_LENGTH_BYTES)).readUInt32LE();
    if (length > Math.min(end, FOOTER_BYTES_MAX)) return null;
    const footer = decodeFooter(await file.read(end - length, length));
    return footer?.shard === name.shard && footer.generation === name.generation
      ? { ...footer, bytes }
      : null;
  });
}

/**
 * An image's chunks, each verified. Ends with a StorageError of code `io` when one is damaged, or
 * when the file is gone.
 */
export async function* readChunks(
  files: FileSystem,
  directory: string,
  footer: StoredImage,
): AsyncIterable<Uint8Array> {
  for await (const chunk of soundChunks(files, directory, footer)) {
    if (chunk === null) {
      throw new StorageError('io', `${join(directory, imageFileName(footer))}: a chunk is damaged`);
    }
    yield chunk;
  }
}

/** Like {@link readChunks}, but yields null at a damaged chunk instead of throwing. */
export async function* soundChunks(
  files: FileSystem,
  directory: string,
  footer: StoredImage,
): AsyncIterable<Uint8Array | null> {
  const file = await openImage(files, join(directory, imageFileName(footer)));
  let position = 0;
  let bytes: Uint8Array = new Uint8Array(0);
  let checksum = 0;
  try {
    for (let number = 0; number < footer.chunkCount; number++) {
      const left = Math.max(0, footer.bytes - position);
      if (bytes.length < Math.min(left, CHUNK_HEADER_BYTES + CHUNK_BYTES_MAX))
        bytes = await file.read(position, Math.min(left, READ_BYTES));
      const found = decodeChunk(footer, number, bytes);
      if (found === null) {
        yield null;
        return;
      }
      position += CHUNK_HEADER_BYTES + found.chunk.length;
      bytes = bytes.subarray(CHUNK_HEADER_BYTES + found.chunk.length);
      checksum = addChecksum(checksum, found.checksum);
      yield found.chunk;
    }
    if (checksum !== footer.checksum) yield null;
  } finally {
    await file.close();
  }
}

async function openImage(files: FileSystem, path: string): Promise<OpenFile> {
  try {
    return await files.open(path, 'read');
  } catch (error) {
    if (!(error instanceof StorageError && error.code === 'notFound')) throw error;
    throw new StorageError('io', `${path}: a newer image took its place before it was read`, error);
  }
}
