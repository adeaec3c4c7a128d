/** Which log store a simulation runs on. */
import type { LogStore, RecoveredShard } from '@seriatim/multiraft';
import type { OpenedNodeStore } from '@seriatim/storage';
import { PlainDisk, PlainLogStore } from './plain-log-store.ts';
import type { Random } from './random.ts';
import type { SimulatedDisk } from './simulated-disk.ts';
import type { SimulatedProcess } from './simulated-process.ts';

/** An open store and what it found. */
export interface OpenedStore {
  readonly store: LogStore;
  readonly recovered: readonly RecoveredShard[];
  /** Null: this kind of store does not know who it is, and is never damaged. */
  readonly nodeStore: OpenedNodeStore | null;
}

/** What lies under the replicas of one node, over all incarnations of its process. */
export interface NodeStorage {
  /** Opens the store for a new process. `onFault`: the disk failed, the process must end. */
  open(process: SimulatedProcess, onFault: (error: Error) => void): Promise<OpenedStore>;
}

/**
 * Without files: flushes of {@link PlainLogStore} at the speed of the simulated disk. What was
 * flushed is safe, the rest is gone with the process.
 */
export class PlainStorage implements NodeStorage {
  readonly #disk = new PlainDisk();
  readonly #speed: SimulatedDisk;
  readonly #random: Random;

  constructor(speed: SimulatedDisk, random: Random) {
    this.#speed = speed;
    this.#random = random;
  }

  async open(process: SimulatedProcess): Promise<OpenedStore> {
    const store = new PlainLogStore({
      clock: process.clock,
      disk: this.#disk,
      flushMilliseconds: () => this.#speed.syncMilliseconds(this.#random),
      checkpointEntries: 60,
      keptEntries: 20,
    });
    return { store, recovered: store.recovered(), nodeStore: null };
  }
}
