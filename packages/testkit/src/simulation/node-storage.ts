/** Storage's real code over a simulated disk. */
import type { NodeId, ShardId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { type NodeStore, type OpenedNodeStore, openNodeStore, type StorageConfig } from '@seriatim/storage';
import type { Random } from './random.ts';
import type { SimulatedDisk } from './simulated-disk.ts';
import { SimulatedFileSystem } from './simulated-file-system.ts';
import type { SimulatedProcess } from './simulated-process.ts';
import type { NodeStorage, OpenedStore } from './storage-kind.ts';

const KIBIBYTE = 1024;

/** The setting `freeSpace` of a simulated node. */
export const FREE_SPACE: { readonly produceBytesMin: number; readonly runBytesMin: number } = {
  produceBytesMin: 2 * KIBIBYTE * KIBIBYTE,
  runBytesMin: KIBIBYTE * KIBIBYTE,
};

/** Small files, so that all of them roll, close and go within seconds. */
const CONFIG: Partial<StorageConfig> = {
  journalFileBytes: 32 * KIBIBYTE,
  journalBytesMax: 128 * KIBIBYTE,
  checkpointBytes: 8 * KIBIBYTE,
  segmentBytes: 6 * KIBIBYTE,
  segmentPieceBytes: 2 * KIBIBYTE,
  segmentDelayMilliseconds: 300,
  segmentIndexStrideBytes: KIBIBYTE,
  freeBytesRefuse: FREE_SPACE.produceBytesMin,
  freeBytesStop: FREE_SPACE.runBytesMin,
  freeCheckMilliseconds: 2_000,
  scrubIntervalMilliseconds: 20_000,
};

/** A `NodeStore` on a {@link SimulatedDisk}, which decides what is left after a crash. */
export class DiskStorage implements NodeStorage {
  readonly #disk: SimulatedDisk;
  readonly #random: Random;
  readonly #node: NodeId;
  readonly #config: Partial<StorageConfig>;

  constructor(disk: SimulatedDisk, random: Random, node: NodeId, config: Partial<StorageConfig> = {}) {
    this.#config = { ...CONFIG, ...config };
    this.#disk = disk;
    this.#random = random;
    this.#node = node;
  }

  async open(
    process: SimulatedProcess,
    onFault: (error: Error) => void,
  ): Promise<OpenedStore & { readonly nodeStore: OpenedNodeStore }> {
    const opened = await openNodeStore({
      directory: '/data',
      node: this.#node,
      files: new SimulatedFileSystem(this.#disk, process),
      // A simulated node has one process at a time.
      lock: async () => async () => {},
      clock: process.clock,
      random: () => this.#random.next(),
      onFault,
      config: this.#config,
    });
    if (opened.type === 'lost' && !this.#disk.isSpoiled) {
      throw new Error(`node ${this.#node} lost its data: ${opened.reason}`);
    }
    const nodeStore = opened.type === 'lost' ? await opened.startOver() : opened;
    return { store: nodeStore.store, recovered: nodeStore.recovered, nodeStore };
  }
}

/** Whether a disk holds records of an image transfer that is not complete. */
export function hasPartialTransfer(disk: SimulatedDisk, shard: ShardId): boolean {
  const paths = disk.paths(`data/segments/${shard}.`);
  return paths.some((path) => !paths.includes(path.replace(/[^/]*$/, 'whole')));
}

/** First entry from which on readers of a store get everything; null: there is none. */
export function firstReadable(store: NodeStore, shard: ShardId): Index | null {
  let first: Index | null = null;
  for (const { firstIndex, lastIndex } of [...store.segments.segments(shard)].reverse()) {
    if (first !== null && lastIndex + 1 !== first) break;
    first = firstIndex;
  }
  return first;
}
