import { ownBytes } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { type ReadShare, SHARE_BYTES_MIN } from '../../../runtime/read-allowance.ts';
import type { RecordSource } from '../../read/record-source.ts';
import type { StatePointer } from '../../state/steps/state-table.ts';
import { NO_STATE } from '../../state/steps/step-command.ts';
import type { LeaderContext } from '../term/leader-context.ts';

/** Bytes of entries that a leader keeps in memory. At this limit the oldest ones go. */
const CACHE_BYTES_MAX = 4 * 1024 * 1024;
/** About what an entry takes in memory besides its bytes. */
const ENTRY_BYTES = 256;

export interface StepEntriesOptions extends Pick<LeaderContext, 'readAllowance' | 'term'> {
  readonly source: Pick<RecordSource, 'command'>;
  readonly bytesMax?: number;
  /** So many entries stay, however small the share of the node's allowance is. Default: none. */
  readonly entriesMin?: number;
}

/** Reads the committed entries that have states or sends, and caches the latest ones. */
export class StepEntries {
  readonly #source: Pick<RecordSource, 'command'>;
  readonly #cache = new Map<number, Uint8Array>();
  readonly #bytesMax: number;
  readonly #entriesMin: number;
  readonly #share: ReadShare;
  #bytes = 0;
  /** True if an entry was added or looked up since the last {@link tidy}. */
  #isUsed = false;

  constructor({
    bytesMax = CACHE_BYTES_MAX,
    entriesMin = 0,
    readAllowance,
    source,
    term,
  }: StepEntriesOptions) {
    this.#source = source;
    this.#bytesMax = bytesMax;
    this.#entriesMin = entriesMin;
    this.#share = readAllowance.open(() => this.#evict(this.#share.bytesMax(), entriesMin));
    term.onEnd(() => this.#share.close());
  }

  cached(index: number): Uint8Array | undefined {
    this.#isUsed = true;
    return this.#cache.get(index);
  }

  add(index: number, data: Uint8Array): void {
    if (this.cached(index) !== undefined) return;
    this.#cache.set(index, ownBytes(data));
    this.#bytes += data.length + ENTRY_BYTES;
    this.#share.hold(this.#bytes);
    this.#evict(this.#bytesMax, 1);
    this.#evict(this.#share.bytesMax(), Math.max(1, this.#entriesMin));
  }

  remove(index: number): void {
    const data = this.#cache.get(index);
    if (data === undefined) return;
    this.#cache.delete(index);
    this.#bytes -= data.length + ENTRY_BYTES;
    this.#share.hold(this.#bytes);
  }

  /** Call it regularly. A cache that nobody has used since the last call keeps very little. */
  tidy(): void {
    if (!this.#isUsed) this.#evict(SHARE_BYTES_MIN, 0);
    this.#isUsed = false;
  }

  #evict(bytesMax: number, entriesMin: number): void {
    if (this.#bytes <= bytesMax) return;
    for (const oldest of this.#cache.keys()) {
      if (this.#bytes <= bytesMax || this.#cache.size <= entriesMin) return;
      this.remove(oldest);
    }
  }

  /** Rejects with NOT_READY, or with RECORDS_DAMAGED if no replica has the entry. */
  async read(index: number): Promise<Uint8Array> {
    const cached = this.cached(index);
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
