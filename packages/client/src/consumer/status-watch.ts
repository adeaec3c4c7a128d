import type { ClientClock } from '../contracts/ports.ts';

/** A connection that is lost for less than this time is not reported. */
const SILENT_MILLISECONDS = 1_000;
/** At the start, the consumer might first wait 1 s for an advertised address that is silent. */
const START_MILLISECONDS = 1_800;
/** Missing partitions are reported after this time. A change of leaders takes less. */
const PARTIAL_MILLISECONDS = 3_000;

/** What a consumer hears at this moment. */
export interface ConsumerStatus {
  /**
   * - `connected`: the leader of each partition serves the consumer.
   * - `partial`: a node answers, but some partitions are missing.
   * - `disconnected`: no stream works. That is also the state before the start and after the end.
   */
  readonly state: 'connected' | 'partial' | 'disconnected';
  /** The partitions from which no message can come, ascending. */
  readonly missingPartitions: readonly number[];
}

/** Decides when to report a state. It reports each change once, and ignores short troubles. */
export class StatusWatch {
  readonly #clock: ClientClock;
  #reported: ConsumerStatus['state'] | null = null;
  /** True from a report of missing partitions until all are served again. */
  #owesComplete = false;
  /** Monotonic milliseconds. */
  #partialSince: number | null = null;

  constructor(clock: ClientClock) {
    this.#clock = clock;
  }

  /** A stream has received something. True if that is the first, or the first after a loss. */
  connects(): boolean {
    if (this.#reported !== null && this.#reported !== 'disconnected') return false;
    this.#reported = 'connected';
    this.#partialSince = null;
    return true;
  }

  /** True if `state` must be reported now. `downMilliseconds`: the time without a stream. */
  isNews(state: ConsumerStatus['state'], downMilliseconds: number): boolean {
    const now = this.#clock.now();
    const patience = this.#reported === null ? START_MILLISECONDS : SILENT_MILLISECONDS;
    if (state === 'disconnected' && downMilliseconds < patience) return false;
    this.#partialSince = state === 'partial' ? (this.#partialSince ?? now) : null;
    if (this.#partialSince !== null && now - this.#partialSince < PARTIAL_MILLISECONDS) return false;
    const before = this.#reported;
    this.#reported = state;
    const isOwed = this.#owesComplete && state === 'connected';
    if (state !== 'disconnected') this.#owesComplete = state === 'partial';
    return isOwed || state !== before;
  }
}
