import fs from 'node:fs';
import { crc32 } from '@seriatim/bytes';
import { StorageError } from './ports.ts';

const BLOCK_BYTES = 512;
/** The file is truncated when this many blocks at its end are free, or all are. */
const TRUNCATED_BLOCKS_MIN = 8_192;
const FREE = 0;
const USED = 1;

/** Where a value lies in a {@link ScratchFile}. */
export interface ScratchPlace {
  /** Ranges of blocks: the first block of each, then the block after its last. */
  readonly ranges: readonly number[];
  readonly length: number;
  readonly checksum: number;
}

export interface ScratchFileOptions {
  readonly path: string;
  /** Asked before the file grows by this many bytes. */
  readonly claimSpace: (bytes: number) => boolean;
  /** Told why a value was not written. */
  readonly onUnwritten: (reason: string) => void;
  /** A value can't be read. The node must end. */
  readonly onFault: (error: Error) => void;
}

/**
 * Holds values that would otherwise be in memory, until the process ends. All calls are
 * synchronous, because state machines make them. The file loses its name at once, so that even a
 * killed process gives the space back. A value takes the lowest free blocks, adjacent or not. So
 * the file grows only when all of it is in use.
 */
export class ScratchFile {
  readonly #options: ScratchFileOptions;
  #descriptor: number | 'unopened' | 'closed' = 'unopened';
  /** One byte for each block. */
  #blocks = Buffer.alloc(0);
  #usedBlocks = 0;
  /** No block below this one is free. */
  #lowestFree = 0;
  /** The block after the last one in use. */
  #end = 0;
  #fileBlocks = 0;

  constructor(options: ScratchFileOptions) {
    this.#options = options;
  }

  /** Returns null if the disk does not take the value. */
  write(value: Uint8Array): ScratchPlace | null {
    const count = Math.ceil(value.length / BLOCK_BYTES);
    const growth = this.#usedBlocks + count - this.#fileBlocks;
    if (growth > 0 && !this.#options.claimSpace(growth * BLOCK_BYTES)) {
      this.#options.onUnwritten('the disk is nearly full');
      return null;
    }
    const place = { ranges: this.#allocate(count), length: value.length, checksum: crc32(value) | 0 };
    try {
      this.#transfer(place, value, fs.writeSync);
      return place;
    } catch (error) {
      this.free(place);
      this.#options.onUnwritten(String(error));
      return null;
    }
  }

  /** Returns the value in memory of its own. Reports a fault and throws if it is damaged. */
  read(place: ScratchPlace): Uint8Array {
    const value = Buffer.allocUnsafe(place.length);
    try {
      this.#transfer(place, value, fs.readSync);
      if ((crc32(value) | 0) !== place.checksum) throw new Error('a value is damaged');
      return value;
    } catch (cause) {
      const advice = 'check the disk and start the node again, which rebuilds this file';
      const error = new StorageError('io', `read ${this.#options.path}: ${cause}; ${advice}`, cause);
      if (this.#descriptor !== 'closed') this.#options.onFault(error);
      throw error;
    }
  }

  /** Call it once for each place. */
  free({ ranges }: ScratchPlace): void {
    for (let at = 0; at < ranges.length; at += 2) {
      const [from, to] = [ranges[at] as number, ranges[at + 1] as number];
      this.#blocks.fill(FREE, from, to);
      this.#usedBlocks -= to - from;
      this.#lowestFree = Math.min(this.#lowestFree, from);
    }
    if (ranges.at(-1) !== this.#end) return;
    this.#end = this.#blocks.lastIndexOf(USED, this.#end - 1) + 1;
    if (this.#end === 0 || this.#fileBlocks - this.#end >= TRUNCATED_BLOCKS_MIN) this.#truncate();
  }

  close(): void {
    if (typeof this.#descriptor === 'number') fs.closeSync(this.#descriptor);
    this.#descriptor = 'closed';
  }

  #allocate(count: number): number[] {
    const needed = this.#usedBlocks + count;
    if (needed > this.#blocks.length) this.#blocks = Buffer.concat([this.#blocks], 2 * needed);
    const blocks = this.#blocks;
    const ranges: number[] = [];
    while (this.#usedBlocks < needed) {
      const from = this.#usedBlocks === this.#end ? this.#end : blocks.indexOf(FREE, this.#lowestFree);
      let to = from;
      for (; this.#usedBlocks < needed && blocks[to] === FREE; this.#usedBlocks++) blocks[to++] = USED;
      ranges.push(from, to);
      this.#lowestFree = to;
      this.#end = Math.max(this.#end, to);
    }
    this.#fileBlocks = Math.max(this.#fileBlocks, this.#end);
    // An array that has grown holds spare memory, and its copy does not.
    return ranges.slice();
  }

  #transfer(
    { ranges }: ScratchPlace,
    value: Uint8Array,
    move: (descriptor: number, value: Uint8Array, from: number, length: number, position: number) => number,
  ): void {
    const descriptor = this.#open();
    for (let at = 0, done = 0; at < ranges.length; at += 2) {
      const shift = (ranges[at] as number) * BLOCK_BYTES - done;
      const end = Math.min(value.length, (ranges[at + 1] as number) * BLOCK_BYTES - shift);
      while (done < end) {
        const moved = move(descriptor, value, done, end - done, shift + done);
        if (moved === 0) throw new Error('the file ends early');
        done += moved;
      }
    }
  }

  #open(): number {
    if (this.#descriptor === 'closed') throw new Error('the file is closed');
    if (this.#descriptor === 'unopened') {
      this.#descriptor = fs.openSync(this.#options.path, 'w+', 0o600);
      fs.unlinkSync(this.#options.path);
    }
    return this.#descriptor;
  }

  #truncate(): void {
    if (this.#end === 0) this.#blocks = Buffer.alloc(0);
    try {
      if (typeof this.#descriptor === 'number') fs.ftruncateSync(this.#descriptor, this.#end * BLOCK_BYTES);
      this.#fileBlocks = this.#end;
    } catch {
      // The file keeps its size, and later values use the space.
    }
  }
}
