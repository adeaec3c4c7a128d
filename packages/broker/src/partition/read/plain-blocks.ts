/**
 * Remembers the blocks that this process has packed or unpacked last. So consumers that keep up
 * unpack nothing, and the readers of an entry in memory share the work.
 *
 * There are two generations: when the newer one is full, the older one goes. A command's blocks
 * also go with the command, so no partition has to clean up here.
 */
import { type Block, unpackBlock } from '../state/compressed-append.ts';

const GENERATION_BYTES = 4 * 1024 * 1024;

/** The plain blocks of each command, by their start. */
type Generation = WeakMap<Uint8Array, Map<number, Uint8Array>>;

let newer: Generation = new WeakMap();
let older: Generation = new WeakMap();
let newerBytes = 0;

/** The plain bytes of one of a command's blocks. Throws like {@link unpackBlock}. */
export function plainBlock(command: Uint8Array, block: Block): Uint8Array {
  const known = newer.get(command)?.get(block.start) ?? older.get(command)?.get(block.start);
  if (known !== undefined) return known;
  const plain = unpackBlock(block);
  rememberBlock(command, block, plain);
  return plain;
}

export function rememberBlock(command: Uint8Array, { start }: Block, plain: Uint8Array): void {
  if (newerBytes + plain.length > GENERATION_BYTES) {
    older = newer;
    newer = new WeakMap();
    newerBytes = 0;
  }
  newer.set(command, (newer.get(command) ?? new Map<number, Uint8Array>()).set(start, plain));
  newerBytes += plain.length;
}
