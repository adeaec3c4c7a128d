import { rememberBlock } from '../../read/plain-blocks.ts';
import { AppendHeader } from '../../state/append-header.ts';
import { type Block, encodeCompressed, PLAIN_BYTES_MAX, packBlock } from '../../state/compressed-append.ts';
import type { CompressionConfig } from '../../state/config.ts';

/** Each failure doubles the number of entries that pass without an attempt, up to this one. */
const SKIPPED_ENTRIES_MAX = 64;

/** All partitions share it, because its columns stay as long as the longest header was. */
const header = new AppendHeader();

/** Decides which append commands of a partition are worth compressing, and compresses them. */
export class EntryCompressor {
  readonly #config: CompressionConfig;
  #skipsLeft = 0;
  #skipsAfterFailure = 1;

  constructor(config: CompressionConfig) {
    this.#config = config;
  }

  /** Returns the command to propose, which can be `plain` itself. */
  compress(plain: Uint8Array): Uint8Array {
    if (plain.length < this.#config.compressedBytesMin || plain.length > PLAIN_BYTES_MAX) return plain;
    if (this.#skipsLeft > 0) {
      this.#skipsLeft--;
      return plain;
    }
    const blocks = this.#pack(plain);
    if (blocks.length === 0) {
      this.#skipsLeft = this.#skipsAfterFailure;
      this.#skipsAfterFailure = Math.min(2 * this.#skipsAfterFailure, SKIPPED_ENTRIES_MAX);
      return plain;
    }
    this.#skipsAfterFailure = 1;
    const command = encodeCompressed(plain, blocks);
    for (const block of blocks) rememberBlock(command, block, plain.subarray(block.start, block.end));
    return command;
  }

  /** Gives up, and returns no blocks, as soon as those so far have not shrunk enough. */
  #pack(plain: Uint8Array): Block[] {
    const { blockBytes, compressedPercentMax } = this.#config;
    header.read(plain);
    const { bodyEnd, bodyStart } = header;
    const blocks: Block[] = [];
    let storedBytes = 0;
    for (let run = 0, start = bodyStart; start < plain.length; run++) {
      const end = bodyEnd[run] as number;
      // A short last block would compress badly.
      const isFull = end - start >= blockBytes && plain.length - end >= blockBytes / 2;
      if (!isFull && end < plain.length) continue;
      const block = packBlock(plain, start, end);
      storedBytes += block.stored.length;
      if (100 * storedBytes > compressedPercentMax * (end - bodyStart)) return [];
      blocks.push(block);
      start = end;
    }
    return blocks;
  }
}
