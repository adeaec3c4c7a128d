/**
 * Command 45 of a partition's log: an append command with a compressed
 * body. Apart from the kind, its header has the same bytes, so a replica applies it without
 * unpacking anything. In place of the body it has:
 * - u32 length of the whole plain command
 * - blocks, each (u32 plain bytes, u32 stored bytes, a Brotli stream). A block has whole runs.
 */
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { ByteReader } from '@seriatim/bytes';
import { COMMAND_APPEND } from './command.ts';
import { mustHold, ShardFault } from './shard-fault.ts';

/** Kind: records in compressed blocks. */
export const COMMAND_COMPRESSED_APPEND = 45;
/** No compressed command unpacks to more. A longer command stays plain. */
export const PLAIN_BYTES_MAX: number = 8 * 1024 * 1024;

const BLOCK_HEAD_BYTES = 8;
const BROTLI_PARAMETERS = { [constants.BROTLI_PARAM_QUALITY]: 0, [constants.BROTLI_PARAM_LGWIN]: 18 };

export interface Block {
  /** The block has the bytes `[start, end)` of the plain command. */
  readonly start: number;
  readonly end: number;
  readonly stored: Uint8Array;
}

export const isAppend = (kind: number): boolean =>
  kind === COMMAND_APPEND || kind === COMMAND_COMPRESSED_APPEND;

export const isCompressed = (command: Uint8Array): boolean => command[1] === COMMAND_COMPRESSED_APPEND;

const bodyStartOf = (command: Uint8Array): number => new ByteReader(command, 2).u32();

/** The length that a command would have without compression. */
export function plainLength(command: Uint8Array): number {
  if (!isCompressed(command)) return command.length;
  const length = new ByteReader(command, bodyStartOf(command)).u32();
  mustHold(length <= PLAIN_BYTES_MAX, 'compressed append command: it would unpack to too many bytes');
  return length;
}

export function packBlock(plain: Uint8Array, start: number, end: number): Block {
  const chunkSize = Math.max(constants.Z_MIN_CHUNK, (end - start) >>> 1);
  const stored = brotliCompressSync(plain.subarray(start, end), { chunkSize, params: BROTLI_PARAMETERS });
  return { start, end, stored };
}

/** Throws a ShardFault unless the block unpacks to exactly its length. */
export function unpackBlock({ start, end, stored }: Block): Uint8Array {
  const length = end - start;
  // After a full chunk, zlib would allocate another one.
  const chunkSize = Math.max(constants.Z_MIN_CHUNK, length + 1);
  let plain: Uint8Array;
  try {
    plain = brotliDecompressSync(stored, { chunkSize, maxOutputLength: length });
  } catch (error) {
    throw new ShardFault(`compressed append command: a block can't be unpacked: ${error}`);
  }
  mustHold(plain.length === length, 'compressed append command: a block is too short');
  return plain;
}

/** `blocks` have the whole body of the append command `plain`. */
export function encodeCompressed(plain: Uint8Array, blocks: readonly Block[]): Uint8Array {
  const bodyStart = bodyStartOf(plain);
  const length = blocks.reduce((sum, { stored }) => sum + BLOCK_HEAD_BYTES + stored.length, bodyStart + 4);
  // Caches keep the command for long, so it must not be a part of Node's shared pool.
  const command = Buffer.allocUnsafeSlow(length);
  command.set(plain.subarray(0, bodyStart));
  command[1] = COMMAND_COMPRESSED_APPEND;
  let at = command.writeUInt32LE(plain.length, bodyStart);
  for (const { start, end, stored } of blocks) {
    at = command.writeUInt32LE(end - start, at);
    at = command.writeUInt32LE(stored.length, at);
    command.set(stored, at);
    at += stored.length;
  }
  return command;
}

/** Unpacks nothing. Throws a ShardFault or a DecodeError if the lengths are wrong. */
export function decodeBlocks(command: Uint8Array): Block[] {
  const blocks: Block[] = [];
  let start = bodyStartOf(command);
  for (const reader = new ByteReader(command, start + 4); !reader.done; ) {
    const end = start + reader.u32();
    const from = reader.advance(reader.u32());
    blocks.push({ start, end, stored: command.subarray(from, reader.position) });
    start = end;
  }
  mustHold(start === plainLength(command), 'compressed append command: block lengths do not add up');
  return blocks;
}
