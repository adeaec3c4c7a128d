import { type Clock, WORK_KINDS } from '@seriatim/multiraft';
import { RECENT_STALLS_MILLISECONDS, type RecentStalls, type StallKind } from '../../contracts/stalls.ts';
import type { Logger } from '../../runtime/log.ts';
import { RepeatLog } from '../../runtime/repeat-log.ts';

const KINDS: readonly StallKind[] = [...WORK_KINDS, 'garbage-collection', 'no-cpu'];
/** Shorter stalls are only counted. This also bounds the list of recent stalls. */
const LONG_MILLISECONDS = 100;
/** Each size has its own line in a minute, so a short stall hides no long one. */
const LOGGED_MILLISECONDS = [250, 1_000, 5_000];
/** A node that has just started catches up, with code that is not compiled yet. */
const WARM_UP_MILLISECONDS = 30_000;

/** Keeps the stalls of a node's event loop for the metrics, the log and `doctor`. */
export class StallRecord {
  /** Since {@link start}. */
  readonly totals: ReadonlyMap<StallKind, { count: number; milliseconds: number }> = new Map(
    KINDS.map((kind) => [kind, { count: 0, milliseconds: 0 }]),
  );
  readonly #clock: Pick<Clock, 'now'>;
  readonly #log: RepeatLog;
  #long: { readonly kind: StallKind; readonly milliseconds: number; readonly at: number }[] = [];
  #startedAt = Number.POSITIVE_INFINITY;

  constructor(clock: Pick<Clock, 'now'>, log: Pick<Logger, 'warn'>) {
    this.#clock = clock;
    this.#log = new RepeatLog(
      (event, fields) => log.warn(fields, event),
      () => clock.now(),
    );
  }

  /** Call it when the node serves. Stalls that began earlier have delayed no client. */
  start(): void {
    this.#startedAt = this.#clock.now();
  }

  /** A stall has just ended. */
  add(kind: StallKind, milliseconds: number): void {
    const at = this.#clock.now();
    const servedMilliseconds = at - milliseconds - this.#startedAt;
    const total = this.totals.get(kind);
    if (servedMilliseconds < 0 || total === undefined) return;
    total.count++;
    total.milliseconds += milliseconds;
    const size = LOGGED_MILLISECONDS.findLast((min) => milliseconds >= min);
    const fields = { kind, milliseconds: Math.round(milliseconds) };
    if (size !== undefined) this.#log.note(`${kind} ${size}`, 'the event loop stalled', fields);
    if (milliseconds < LONG_MILLISECONDS || servedMilliseconds < WARM_UP_MILLISECONDS) return;
    this.#forgetOld();
    this.#long.push({ kind, milliseconds: Math.round(milliseconds), at });
  }

  /** The recent long stalls, without those of the warm-up. */
  recent(): RecentStalls[] {
    this.#forgetOld();
    return KINDS.flatMap((kind) => {
      const times = this.#long.filter((stall) => stall.kind === kind).map((stall) => stall.milliseconds);
      if (times.length === 0) return [];
      const milliseconds = times.reduce((sum, time) => sum + time);
      return { kind, count: times.length, milliseconds, longestMilliseconds: Math.max(...times) };
    });
  }

  #forgetOld(): void {
    const oldest = this.#clock.now() - RECENT_STALLS_MILLISECONDS;
    this.#long = this.#long.filter(({ at }) => at > oldest);
  }
}
