/**
 * Format of an image file: chunks, each after its own header, then the footer, then the footer's
 * length. A chunk's checksum also covers its shard, generation and number. So a chunk in the wrong
 * place counts as damaged.
 */

import { ByteReader, ByteWriter, crc32 } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import {
  type Configuration,
  decodeConfiguration,
  encodeConfiguration,
  type Index,
  type ReplicaId,
  type SnapshotMeta,
  type Term,
} from '@seriatim/raft';

/** Most bytes of a chunk. */
export const CHUNK_BYTES_MAX: number = 64 * 1024;
/** Length and checksum before each chunk. */
export const CHUNK_HEADER_BYTES = 8;
/** The footer's length, at the end of the file. */
export const FOOTER_LENGTH_BYTES = 4;
/** Larger than any footer. It keeps a damaged length from allocating too much memory. */
export const FOOTER_BYTES_MAX: number = 64 * 1024;
const IMAGE_VERSION = 1;
const CHUNK = 0x63; // c

/** What a shard's segments held when its image was written. */
export interface SegmentPosition {
  /** First index kept in segments, or the image's index + 1 if there are none. */
  readonly first: Index;
  /** Offset after the last record, -1: none. */
  readonly endOffset: number;
}

/** Identifies an image. Each new image of a shard has a higher generation. */
export interface ImageName {
  readonly shard: ShardId;
  readonly generation: number;
}

/** The end of an image. A file without a footer holds no image. */
export interface ImageFooter extends ImageName {
  readonly replica: ReplicaId;
  readonly meta: SnapshotMeta;
  readonly segments: SegmentPosition;
  readonly chunkCount: number;
  /** Checksum over the checksums of all chunks. */
  readonly checksum: number;
}

/** Identifies a chunk. The chunk's checksum covers these bytes first. */
export function chunkKey({ shard, generation }: ImageName, chunk: number): Uint8Array {
  const key = Buffer.alloc(13);
  key[0] = CHUNK;
  key.writeUInt32BE(shard, 1);
  key.writeUInt32BE(generation, 5);
  key.writeUInt32BE(chunk, 9);
  return key;
}

/** Checksum of a chunk and its {@link chunkKey}. */
export function chunkChecksum(name: ImageName, number: number, chunk: Uint8Array): number {
  return crc32(chunk, crc32(chunkKey(name, number)));
}

/** The header before a chunk. */
export function encodeChunkHeader(length: number, checksum: number): Uint8Array {
  return new ByteWriter(CHUNK_HEADER_BYTES).u32(length).u32(checksum).view();
}

/** The chunk at the beginning of `bytes` (a view) and its checksum; null: damaged. */
export function decodeChunk(
  name: ImageName,
  number: number,
  bytes: Uint8Array,
): { readonly chunk: Uint8Array; readonly checksum: number } | null {
  if (bytes.length < CHUNK_HEADER_BYTES) return null;
  const reader = new ByteReader(bytes);
  const length = reader.u32();
  const checksum = reader.u32();
  const chunk = bytes.subarray(CHUNK_HEADER_BYTES, CHUNK_HEADER_BYTES + length);
  if (chunk.length !== length || chunkChecksum(name, number, chunk) !== checksum) return null;
  return { chunk, checksum };
}

/** Adds a chunk's checksum to that of the image. */
export function addChecksum(checksum: number, added: number): number {
  return crc32(new ByteWriter(4).u32(added).view(), checksum);
}

/** A footer and its length. */
export function encodeFooter(footer: ImageFooter): Uint8Array {
  const { meta, segments } = footer;
  const configuration = encodeConfiguration(meta.configuration);
  const writer = new ByteWriter(128 + configuration.length).u32(0).u32(IMAGE_VERSION);
  writer.u32(footer.shard).u32(footer.generation).f64(footer.replica).f64(meta.index).f64(meta.term);
  writer.f64(segments.first).f64(segments.endOffset).u32(footer.chunkCount).u32(footer.checksum);
  writer.u32(configuration.length).raw(configuration);
  writer.bytes.writeUInt32LE(crc32(writer.view(4)));
  return writer.u32(writer.length).view();
}

/** Reads a footer, without its length; null: damaged. Throws for an unknown version. */
export function decodeFooter(value: Uint8Array): ImageFooter | null {
  if (value.length < 8) return null;
  const reader = new ByteReader(value);
  if (reader.u32() !== crc32(value.subarray(4))) return null;
  const version = reader.u32();
  if (version !== IMAGE_VERSION)
    throw new Error(`image has version ${version}, this program reads version ${IMAGE_VERSION}`);
  const shard = reader.u32() as ShardId;
  const generation = reader.u32();
  const replica = reader.f64() as ReplicaId;
  const index = reader.f64() as Index;
  const term = reader.f64() as Term;
  const segments = { first: reader.f64() as Index, endOffset: reader.f64() };
  const chunkCount = reader.u32();
  const checksum = reader.u32();
  const configuration: Configuration = decodeConfiguration(reader.view(reader.u32()));
  return { shard, generation, replica, meta: { index, term, configuration }, segments, chunkCount, checksum };
}
