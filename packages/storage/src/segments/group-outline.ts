import { crc32 } from '@seriatim/bytes';
import { countLeading } from '../runtime/count-leading.ts';
import { type Pause, SLICE_BYTES } from './group-index.ts';

const BLOCK_BYTES_MIN = 4_096;
const BLOCKS_MAX = 256;
/** The blocks begin after the number of groups, so that no pair lies in two of them. */
const COUNT_BYTES = 4;
const PAIR_BYTES = 8;
const POSITION_BYTES = 4;

/** The row of a block. Only a block with pairs has a first group and a first position. */
const CHECKSUM = 0;
const FIRST_GROUP = 1;
const FIRST_POSITION = 2;
const ROW = 3;

/** Reads bytes of the index file. */
type Read = (position: number, length: number) => Promise<Uint8Array>;

/**
 * Searches a group index in its file. The file has one checksum for the whole group index. The
 * outline has one for each block, so a search reads and checks only the blocks that it needs.
 */
export class GroupOutline {
  /** Where the first block lies in the file. */
  readonly #start: number;
  /** Bytes of all blocks. */
  readonly length: number;
  readonly #pairsLength: number;
  readonly #blockBytes: number;
  readonly #highestGroup: number;
  readonly #rows: Uint32Array;

  /** `groups` is a sound result of `encodeGroups`, which lies at `position` of the file. */
  static async of(groups: Uint8Array, position: number, pause: Pause): Promise<GroupOutline> {
    const outline = new GroupOutline(viewOf(groups), position);
    const blocks = groups.subarray(COUNT_BYTES);
    const view = viewOf(blocks);
    const blockBytes = outline.#blockBytes;
    for (let at = 0, row = 0; at < blocks.length; at += blockBytes, row += ROW) {
      if (at > 0 && at % SLICE_BYTES < blockBytes) await pause();
      outline.#rows[row + CHECKSUM] = crc32(blocks.subarray(at, at + blockBytes));
      if (at >= outline.#pairsLength) continue;
      outline.#rows[row + FIRST_GROUP] = view.getUint32(at, true);
      outline.#rows[row + FIRST_POSITION] = at === 0 ? 0 : view.getUint32(at - 4, true);
    }
    return outline;
  }

  private constructor(groups: DataView, position: number) {
    this.#start = position + COUNT_BYTES;
    this.length = groups.byteLength - COUNT_BYTES;
    this.#pairsLength = groups.getUint32(0, true) * PAIR_BYTES;
    this.#blockBytes = BLOCK_BYTES_MIN * Math.ceil(groups.byteLength / BLOCKS_MAX / BLOCK_BYTES_MIN);
    const lastPair = COUNT_BYTES + this.#pairsLength - PAIR_BYTES;
    this.#highestGroup = lastPair < 0 ? -1 : groups.getUint32(lastPair, true);
    this.#rows = new Uint32Array(Math.ceil(this.length / this.#blockBytes) * ROW);
  }

  /** The memory that it takes. */
  get byteLength(): number {
    return this.#rows.byteLength;
  }

  /** False if the group lies outside of the segment's lowest and highest group. */
  mayHave(group: number): boolean {
    return group <= this.#highestGroup && group >= this.#field(0, FIRST_GROUP);
  }

  /** Positions of the entries with records of a group, rising. Null: a block is damaged. */
  async positionsOf(group: number, read: Read): Promise<number[] | null> {
    if (!this.mayHave(group)) return [];
    const blocks = Math.ceil(this.#pairsLength / this.#blockBytes);
    const block = countLeading(blocks, (at) => this.#field(at, FIRST_GROUP) <= group) - 1;
    const start = block * this.#blockBytes;
    const pairs = await this.#checked(start, Math.min(start + this.#blockBytes, this.#pairsLength), read);
    if (pairs === null) return null;
    const groupAt = (at: number): number => pairs.getUint32(at * PAIR_BYTES, true);
    const pair = countLeading(pairs.byteLength / PAIR_BYTES, (at) => groupAt(at) <= group) - 1;
    if (groupAt(pair) !== group) return [];
    const endAt = (at: number): number => pairs.getUint32(at * PAIR_BYTES + 4, true);
    const first = pair === 0 ? this.#field(block, FIRST_POSITION) : endAt(pair - 1);
    const from = this.#pairsLength + first * POSITION_BYTES;
    const list = await this.#checked(from, this.#pairsLength + endAt(pair) * POSITION_BYTES, read);
    if (list === null) return null;
    const positions: number[] = [];
    for (let at = 0; at < list.byteLength; at += POSITION_BYTES) positions.push(list.getUint32(at, true));
    return positions;
  }

  /** Reads the whole blocks around `[from, to)`, and returns that range if they are sound. */
  async #checked(from: number, to: number, read: Read): Promise<DataView | null> {
    const blockBytes = this.#blockBytes;
    const start = from - (from % blockBytes);
    const length = Math.min(Math.ceil(to / blockBytes) * blockBytes, this.length) - start;
    const bytes = await read(this.#start + start, length);
    if (bytes.length < length) return null;
    for (let at = 0; at < length; at += blockBytes) {
      const expected = this.#field((start + at) / blockBytes, CHECKSUM);
      if (crc32(bytes.subarray(at, at + blockBytes)) !== expected) return null;
    }
    return viewOf(bytes.subarray(from - start, to - start));
  }

  #field(block: number, field: number): number {
    return this.#rows[block * ROW + field] as number;
  }
}

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
