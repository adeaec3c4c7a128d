import { RefusalError } from '@seriatim/protocol';
import type { RecordSource } from '../../read/record-source.ts';
import type { StatePointer } from '../../state/steps/state-table.ts';
import { NO_STATE } from '../../state/steps/step-command.ts';

/** Bytes of entries that a leader keeps in memory. At this limit the oldest ones go. */
const CACHE_BYTES_MAX = 4 * 1024 * 1024;
/** About what an entry takes in memory besides its bytes. */
const ENTRY_BYTES = 256;

/** Reads the committed entries that have states or sends, and caches the latest ones. */
export class StepEntries {
  readonly #source: Pick<RecordSource, 'command'>;
  readonly #cache = new Map<number, Uint8Array>();
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(source: Pick<RecordSource, 'command'>, bytesMax: number = CACHE_BYTES_MAX) {
    this.#source = source;
    this.#bytesMax = bytesMax;
  }

  cached(index: number): Uint8Array | undefined {
    return this.#cache.get(index);
  }

  add(index: number, data: Uint8Array): void {
    if (this.#cache.has(index)) return;
    this.#cache.set(index, data);
    this.#bytes += data.length + ENTRY_BYTES;
    for (const oldest of this.#cache.keys()) {
      if (this.#bytes <= this.#bytesMax || oldest === index) return;
      this.remove(oldest);
    }
  }

  remove(index: number): void {
    const data = this.#cache.get(index);
    if (data === undefined) return;
    this.#cache.delete(index);
    this.#bytes -= data.length + ENTRY_BYTES;
  }

  /** Rejects with NOT_READY, or with RECORDS_DAMAGED if no replica has the entry. */
  async read(index: number): Promise<Uint8Array> {
    const cached = this.#cache.get(index);
    if (cached !== undefined) return cached;
    const found = await this.#source.command(index);
    if (found === null)
      throw new RefusalError('NOT_READY', `entry ${index} can't be read on this replica now; try again`);
    // A view would keep the whole buffer of the read in memory.
    const data = new Uint8Array(found);
    this.add(index, data);
    return data;
  }

  /** Rejects like {@link read}. */
  async state(pointer: StatePointer | undefined): Promise<Uint8Array> {
    return pointer?.length ? stateIn(await this.read(pointer.index), pointer) : NO_STATE;
  }
}

export const stateIn = (entry: Uint8Array, { start, length }: StatePointer): Uint8Array =>
  entry.subarray(start, start + length);
