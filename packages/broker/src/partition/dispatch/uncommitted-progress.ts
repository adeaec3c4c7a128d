import type { Fate } from '@seriatim/multiraft';
import { encodeProgress, type Totals } from '../state/subscription-command.ts';
import { FLAG_DEAD_LETTERING, type Row, type SubscriptionRows } from '../state/subscription-rows.ts';
import type { DispatchContext } from './dispatch-context.ts';

/** Milliseconds before a command that Raft refused is proposed again. */
const RETRY_MILLISECONDS = 5;

/** What proposing needs. */
export interface UncommittedProgressOptions
  extends Pick<DispatchContext, 'applied' | 'clock' | 'limits' | 'shard' | 'state' | 'window'> {
  /** Called after each command that was applied. */
  readonly onApplied: () => void;
}

/** A consumer whose settlement rows wait for a command. See ConsumerAttachment. */
export interface Settler {
  readonly lastNumber: number;
  readonly rowsTaken: number;
  answered(number: number, rows: number): void;
}

/** Settlement rows of one consumer that a command answers. */
interface Answer {
  readonly consumer: Settler;
  readonly number: number;
  readonly rows: number;
}

/**
 * A subscription's progress as its leader knows it: the applied progress, and everything accepted
 * since. Changed rows are collected, one per group, and proposed in progress commands with absolute
 * values. Up to `progressInFlightMax` commands are in flight. A consumer gets its answer when the
 * command with its settlements is applied.
 */
export class UncommittedProgress {
  readonly rows: SubscriptionRows;
  done: number;
  lost: number;
  readonly #options: UncommittedProgressOptions;
  readonly #dirty = new Set<number>();
  /**
   * Groups whose last proposed row had flags, failures or dead letters. When the row has none any
   * more, this must be proposed too.
   */
  readonly #told: Set<number> = new Set();
  /** Consumers with rows that are not part of a command yet. */
  #unanswered = new Set<Settler>();
  readonly #flights: Answer[][] = [];
  #changed = false;
  /**
   * Highest `next` of the rows with which the term began, or that an operator's command has set.
   * The scan has to reach it before the totals can be corrected.
   */
  #settledTo = 0;
  /** Totals of the last accepted command that covers all changes. */
  #totalsTold: Totals;
  /**
   * What the timer waits for. `rows`: more rows to collect. `retry`: to repeat a command that
   * Raft refused. Null: there is no timer.
   */
  #wait: 'rows' | 'retry' | null = null;
  #soon = false;
  #cancelTimer: () => void = () => {};
  #ended = false;

  constructor(options: UncommittedProgressOptions) {
    this.#options = options;
    const { applied } = options;
    this.rows = applied.rows.copy();
    this.rows.sweep(applied.floor);
    this.done = applied.done;
    this.lost = applied.lost;
    this.#totalsTold = { floor: applied.floor, done: applied.done, lost: applied.lost };
    const { rows } = this;
    for (let row = 0; row < rows.count; row++) {
      if (rows.flags(row) !== 0 || rows.hasMore(row)) this.#told.add(rows.key(row));
      this.#settledTo = Math.max(this.#settledTo, rows.next(row));
    }
  }

  /**
   * Totals of the commands accepted so far. All rows that these totals depend on were proposed too.
   */
  get totalsTold(): Totals {
    return this.#totalsTold;
  }

  /** The row of a key, added with zeros when there is none. */
  rowOf(key: number): number {
    const row = this.rows.find(key);
    return row < 0 ? this.rows.add(key) : row;
  }

  /** Marks the row of a key as changed. The next command has it. */
  touch(key: number): void {
    this.#dirty.add(key);
    this.change();
  }

  /** Notes that a row or the totals changed, so that a command follows. */
  change(): void {
    this.#changed = true;
    if (this.#dirty.size >= this.#options.limits.progressRowsMax) this.#flushSoon();
    else this.#schedule();
  }

  /** Notes a floor that has moved without any other change, for example over discarded records. */
  reviewFloor(): void {
    if (this.#options.window.floor > this.#totalsTold.floor) this.change();
  }

  /** This consumer's rows are answered with the next command, or at once when none is needed. */
  answerLater(consumer: Settler): void {
    this.#unanswered.add(consumer);
    this.#schedule();
  }

  /** Takes over a row and the totals that a command of another kind has proposed. */
  told(key: number, row: Row, totals: Totals): void {
    this.done += totals.done - this.#totalsTold.done;
    this.lost += totals.lost - this.#totalsTold.lost;
    this.#settledTo = Math.max(this.#settledTo, row.next);
    this.#totalsTold = totals;
    const at = this.rowOf(key);
    this.rows.setRow(at, row);
    this.#told.add(key);
    this.#dirty.delete(key);
  }

  /** Counts messages that retention removed before they were settled. */
  lose(messages: number): void {
    this.done += messages;
    this.lost += messages;
    this.change();
  }

  /**
   * Settles the head of a group that nobody works on, without delivery; `head` is where it was
   * found.
   */
  skipHead(key: number, head: { readonly offset: number; readonly sequence: number }): void {
    const { rows } = this;
    const row = rows.find(key);
    const lost = key === 0 ? 0 : Math.max(0, head.sequence - 1 - rows.settled(row));
    rows.setPosition(row, rows.routeEpoch(row), head.sequence, head.offset + 1);
    rows.forgetHead(row);
    this.done++;
    this.lose(lost);
    this.touch(key);
  }

  /**
   * Clears what was noted about a head that retention removed, so that the group can continue.
   * Nobody holds the group.
   */
  dropHead(key: number): void {
    const { rows } = this;
    const row = rows.find(key);
    rows.forgetHead(row);
    rows.setFlags(row, rows.flags(row) & ~FLAG_DEAD_LETTERING);
    this.touch(key);
  }

  /** Proposes the collected changes, up to the limit of commands in flight. */
  flush(): void {
    if (!this.#ended && this.#wait !== 'retry') this.#flush(this.#options.limits.progressInFlightMax);
  }

  /**
   * Proposes all collected changes, unless Raft refuses them now. Call it before a command of
   * another kind. Its totals must not count rows that were not proposed.
   */
  flushAll(): void {
    if (!this.#ended) this.#flush(Number.POSITIVE_INFINITY);
  }

  #flush(inFlightMax: number): void {
    // This may also cancel the retry after a refusal.
    this.#cancelTimer();
    this.#wait = null;
    const { limits, window } = this.#options;
    const { progressRowsMax } = limits;
    if (!this.#changed && window.floor === this.#totalsTold.floor) {
      this.#answerWithoutCommand();
      return;
    }
    if (window.floor === window.end && this.rows.behind === 0) this.#correct(window.end);
    const keys = this.#keysToTell(window.floor);
    let told = 0;
    while (this.#flights.length < inFlightMax) {
      const some = keys.slice(told, told + progressRowsMax);
      told += some.length;
      // Only the last command has the new floor and totals. They are valid when the rows of all
      // commands are applied.
      const isLast = told === keys.length;
      const totals = isLast ? { floor: window.floor, done: this.done, lost: this.lost } : this.#totalsTold;
      if (!this.#propose(some, totals, isLast)) return;
      if (isLast) return;
    }
  }

  /**
   * Everything up to the scan position `end` is done, because nothing is open and no group is
   * behind. So messages that are missing from the count are lost. They have no group: gaps in their
   * sequences do not show a loss.
   */
  #correct(end: number): void {
    if (end < this.#settledTo) return;
    if (this.#options.state.lowWatermark > 0) this.lost = Math.max(0, this.lost + end - this.done);
    this.done = end;
  }

  /** Returns false if Raft refused the command. */
  #propose(keys: readonly number[], totals: Totals, isLast: boolean): boolean {
    const { clock, shard, applied } = this.#options;
    const head = { time: clock.wallTime(), subscription: applied.id, generation: applied.generation };
    const flight: Answer[] = [];
    const data = encodeProgress(head, totals, this.rows, keys);
    const result = shard.propose(data, (fate) => this.#settled(flight, fate));
    if (result.type === 'refused') {
      if (result.reason !== 'notLeader') this.#flushAfter(RETRY_MILLISECONDS, 'retry');
      return false;
    }
    this.#flights.push(flight);
    for (const key of keys) {
      this.#noteTold(key);
      this.#dirty.delete(key);
    }
    if (!isLast) return true;
    this.#takeAnswers(flight);
    this.#dirty.clear();
    this.#changed = false;
    this.#totalsTold = totals;
    this.rows.sweepIfDue(totals.floor);
    return true;
  }

  /** Leadership is over: nothing is proposed or answered any more. */
  end(): void {
    this.#ended = true;
    this.#cancelTimer();
    this.#unanswered.clear();
  }

  /**
   * Selects the changed rows to propose. A row that says nothing is proposed only if an earlier one
   * said something.
   */
  #keysToTell(floor: number): number[] {
    const keys: number[] = [];
    for (const key of this.#dirty) {
      const row = this.rows.find(key);
      if (row < 0 || (this.rows.saysNothing(row, floor) && !this.#told.has(key))) continue;
      keys.push(key);
    }
    return keys;
  }

  #noteTold(key: number): void {
    const row = this.rows.find(key);
    if (this.rows.flags(row) !== 0 || this.rows.hasMore(row)) this.#told.add(key);
    else if (this.#told.size > 0) this.#told.delete(key);
  }

  #schedule(): void {
    if (this.#wait !== null || this.#ended) return;
    const { clock, limits } = this.#options;
    this.#flushAfter(
      limits.progressMilliseconds - (Math.floor(clock.now()) % limits.progressMilliseconds),
      'rows',
    );
  }

  #flushAfter(milliseconds: number, wait: 'rows' | 'retry'): void {
    this.#wait = wait;
    this.#cancelTimer = this.#options.clock.after(milliseconds, () => {
      this.#wait = null;
      this.flush();
    });
  }

  /** Flushes after the current code, which may still change the same rows. */
  #flushSoon(): void {
    if (this.#soon || this.#ended) return;
    this.#soon = true;
    this.#options.clock.soon(() => {
      this.#soon = false;
      this.flush();
    });
  }

  #answerWithoutCommand(): void {
    const last = this.#flights.at(-1);
    const answers: Answer[] = last ?? [];
    this.#takeAnswers(answers);
    if (last === undefined)
      for (const answer of answers) answer.consumer.answered(answer.number, answer.rows);
  }

  #takeAnswers(answers: Answer[]): void {
    for (const consumer of this.#unanswered) {
      answers.push({ consumer, number: consumer.lastNumber, rows: consumer.rowsTaken });
    }
    this.#unanswered.clear();
  }

  #settled(flight: Answer[], fate: Fate): void {
    if (this.#ended) return;
    this.#flights.splice(this.#flights.indexOf(flight), 1);
    // Otherwise leadership is lost, even if this replica was not told yet. The outcome is not known
    // here.
    if (fate.type !== 'applied') return;
    for (const { consumer, number, rows } of flight) consumer.answered(number, rows);
    this.#options.onApplied();
    // If no timer is set, the limit of commands in flight has held these changes back.
    if (this.#wait === null && (this.#changed || this.#unanswered.size > 0)) this.flush();
  }
}
