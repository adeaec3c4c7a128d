import type { Clock } from '@seriatim/multiraft';
import { type AuditEvent, RefusalError } from '@seriatim/protocol';

/** What happened. It must not contain a secret. */
export type Occurrence = Pick<AuditEvent, 'who' | 'address' | 'action' | 'detail' | 'code'>;

/** Stores events in the cluster. A batch with the same number is stored only once. */
export type StoreEvents = (batch: number, events: readonly AuditEvent[]) => Promise<void>;

/** Characters of a detail in the node's log, and in the meta shard. */
const LOGGED_LENGTH_MAX = 10_000;
const STORED_LENGTH_MAX = 300;
/** Repeats of a refusal are summed up for this long, milliseconds. */
const WINDOW_MILLISECONDS = 60_000;
/** Different refusals in one window. Further ones are only counted, by their code. */
const REFUSALS_MAX = 500;
/** Events of each kind that wait to be stored. Further ones are only in the node's log. */
const PENDING_MAX = 1_000;
/** Events gather for this long before they are stored, milliseconds. */
const GATHER_MILLISECONDS = 200;

/**
 * Records administrative actions and refused access. Each event goes to the node's log at once, and
 * to the meta shard soon after. A flood of refusals causes a limited number of events each minute.
 */
export class AuditLog {
  /** Refusals since the start, by action and code. */
  readonly counts: Map<string, { readonly action: string; readonly code: string; count: number }> = new Map();
  readonly #node: number;
  #clock: Clock;
  readonly #log: (event: AuditEvent) => void;
  readonly #repeats = new Map<string, { readonly occurrence: Occurrence; count: number }>();
  readonly #pending = { actions: [] as AuditEvent[], refusals: [] as AuditEvent[] };
  #store: StoreEvents | null = null;
  /** The batch that is being stored. */
  #batch: { readonly number: number; readonly events: readonly AuditEvent[] } = { number: 0, events: [] };
  #cancelStore: (() => void) | null = null;
  #cancelWindow: (() => void) | null = null;

  constructor(node: number, clock: Clock, log: (event: AuditEvent) => void) {
    this.#node = node;
    this.#clock = clock;
    this.#log = log;
  }

  /** Takes the time of later events from this clock. */
  stampWith(clock: Clock): void {
    this.#clock = clock;
  }

  /** Stores the waiting events, and all later ones. */
  storeWith(store: StoreEvents): void {
    this.#store = store;
    this.#storeSoon();
  }

  acted(occurrence: Occurrence): void {
    this.#record(occurrence, false, 1);
  }

  refused(given: Occurrence): void {
    const { action, code } = given;
    const counted = this.counts.get(`${action} ${code}`) ?? { action, code, count: 0 };
    this.counts.set(`${action} ${code}`, counted);
    counted.count++;
    const hasSpace = this.#repeats.size < REFUSALS_MAX || this.#repeats.has(keyOf(given));
    const occurrence = hasSpace
      ? given
      : { who: '', address: '', action: '', code, detail: 'too many to list' };
    const known = this.#repeats.get(keyOf(occurrence));
    if (known !== undefined) {
      known.count++;
      return;
    }
    this.#repeats.set(keyOf(occurrence), { occurrence, count: 0 });
    this.#cancelWindow ??= this.#clock.after(WINDOW_MILLISECONDS, () => this.#endWindow());
    this.#record(occurrence, true, 1);
  }

  /** Logs the repeats that were not summed up yet. */
  stop(): void {
    this.#store = null;
    this.#cancelStore?.();
    this.#cancelWindow?.();
    this.#endWindow();
  }

  #endWindow(): void {
    this.#cancelWindow = null;
    for (const { occurrence, count } of this.#repeats.values()) {
      if (count > 0) this.#record(occurrence, true, count);
    }
    this.#repeats.clear();
  }

  #record(occurrence: Occurrence, refused: boolean, count: number): void {
    const detail = shortened(occurrence.detail, LOGGED_LENGTH_MAX);
    const event = { timeMs: this.#clock.wallTime(), node: this.#node, ...occurrence, detail, refused, count };
    this.#log(event);
    const pending = refused ? this.#pending.refusals : this.#pending.actions;
    if (pending.length < PENDING_MAX)
      pending.push({ ...event, detail: shortened(detail, STORED_LENGTH_MAX) });
    this.#storeSoon();
  }

  #storeSoon(): void {
    const store = this.#store;
    const { actions, refusals } = this.#pending;
    if (store === null || this.#batch.events.length + actions.length + refusals.length === 0) return;
    this.#cancelStore ??= this.#clock.after(GATHER_MILLISECONDS, () => void this.#storeNow(store));
  }

  async #storeNow(store: StoreEvents): Promise<void> {
    const { actions, refusals } = this.#pending;
    if (this.#batch.events.length === 0) {
      this.#batch = { number: this.#batch.number + 1, events: [...actions.splice(0), ...refusals.splice(0)] };
    }
    try {
      await store(this.#batch.number, this.#batch.events);
      this.#batch = { ...this.#batch, events: [] };
    } catch (error) {
      if (!(error instanceof RefusalError)) throw error;
    }
    this.#cancelStore = null;
    this.#storeSoon();
  }
}

const shortened = (text: string, lengthMax: number): string =>
  (text.length <= lengthMax ? text : `${text.slice(0, lengthMax - 1)}…`).toWellFormed();

const keyOf = ({ who, address, action, code, detail }: Occurrence): string =>
  [who, address, action, code, detail].join('\n');
