import type { ErrorCode } from '@seriatim/protocol';
import type { DeadLetter, DeadLetterResult } from '../../../contracts/consume.ts';
import { TaskQueue } from '../../../runtime/tasks/task-queue.ts';
import type { GroupKey } from '../../state/group-key.ts';
import {
  FLAG_DEAD_LETTERING,
  FLAG_PARKED,
  FLAG_TIMER_AHEAD,
  type Row,
} from '../../state/subscription-rows.ts';
import { orElse } from '../term/refusals.ts';
import { NumberQueue } from './collections/queues.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { KeptRuns } from './kept-runs.ts';
import type { HandlerTimers } from './timers/handler-timers.ts';
import type { UncommittedProgress } from './uncommitted-progress.ts';

/** Letters that are written at the same time. Other groups wait in a queue. */
const LETTERS_MAX = 8;
/** Milliseconds before a letter with an unknown outcome is written again. */
const RETRY_MILLISECONDS = 200;
const ATTEMPT_MILLISECONDS = 5_000;

/**
 * The search ends here. If the topic refuses all sequences up to this one, it does not accept the
 * producer any more.
 */
const SEQUENCE_MAX = 2 ** 40;
/** The dead-letter topic refuses a letter with these codes if it expects another sequence. */
const UNEXPECTED: readonly ErrorCode[] = ['WRITER_UNKNOWN', 'SEQUENCE_GAP'];

const HEAD_GONE = Symbol('retention removed the head');
const POLICY_GONE = Symbol('the subscription parks now');

/** The result of writing a letter, and the producer sequence that the result refers to. */
interface Written {
  /** With `recount`, nothing was stored, and `sequence` is the last one that the topic has. */
  readonly result: DeadLetterResult | { readonly type: 'recount' };
  readonly sequence: number;
}
const NOT_WRITTEN: Written = { result: { type: 'retry' }, sequence: 0 };

export interface DeadLetterSenderOptions
  extends Pick<
    DispatchContext,
    'applied' | 'clock' | 'deadLetters' | 'partition' | 'settings' | 'term' | 'state' | 'topic'
  > {
  readonly kept: Pick<KeptRuns, 'head'>;
  readonly progress: UncommittedProgress;
  /** Null for a subscription without steps. */
  readonly timers: HandlerTimers | null;
  /** Called when the group's head is settled or removed, so that the group can continue. */
  readonly onContinued: (key: GroupKey) => void;
}

/**
 * Sends messages that failed too often to the dead-letter topic, if the subscription's policy is
 * SKIP. Such a message is always the head of its group, so a group has at most one letter in
 * progress. A new leader can repeat each of these steps:
 * 1. The group's row gets FLAG_DEAD_LETTERING, and that row is applied.
 * 2. The subscription's own producer writes the letter.
 * 3. The head is settled, and the flag is cleared.
 *
 * The row counts the group's letters. A letter's producer sequence is always the applied count plus
 * 1, so every leader writes the same letter, and the topic stores it once. If the topic expects
 * another sequence, the sender first corrects the count in the row. That happens when the topic has
 * forgotten the group, or has letters of the group from another partition or an earlier epoch.
 */
export class DeadLetterSender {
  /** The letters that this sender has stored, and the last one with its monotonic time. */
  stored = 0;
  last: { readonly at: number; readonly group: string; readonly reason: string } | null = null;
  readonly #options: DeadLetterSenderOptions;
  /** The groups whose flagged rows may not be applied yet. */
  readonly #unapplied = new NumberQueue<GroupKey>();
  readonly #letters: TaskQueue<GroupKey>;
  #hindrance: ErrorCode | null = null;

  constructor(options: DeadLetterSenderOptions) {
    this.#options = options;
    this.#letters = new TaskQueue(options.term, LETTERS_MAX, (key) => this.#write(key));
    options.progress.commandApplied.add(() => this.#writeNext());
    // Continue the letters that the previous leader did not finish.
    const { rows } = options.progress;
    for (let row = 0; row < rows.count; row++) {
      if ((rows.flags(row) & FLAG_DEAD_LETTERING) !== 0) this.add(rows.key(row));
    }
  }

  /** Why the last attempt must be repeated. Null if it need not be, or if the reason is unknown. */
  get hindrance(): ErrorCode | null {
    return this.#hindrance;
  }

  /** True from the read of the group's head until that attempt has its answer, or has timed out. */
  isWriting(key: GroupKey): boolean {
    return this.#letters.isRunning(key);
  }

  /** Queues the letter for a group's head. It waits there until the flagged row is applied. */
  add(key: GroupKey): void {
    this.#unapplied.push(key);
    this.#options.term.soon(() => this.#writeNext());
  }

  /** Starts the letters whose rows are applied. */
  #writeNext(): void {
    for (let left = this.#unapplied.length; left > 0; left--) {
      const key = this.#unapplied.shift();
      if (this.#admit(key)) this.#letters.add(key);
    }
    this.#letters.start();
  }

  /** Queues a letter again until its row is applied, so that a new leader would repeat it. */
  #admit(key: GroupKey): boolean {
    if (this.#isApplied(key)) return true;
    if (this.#isWanted(key)) this.#unapplied.push(key);
    return false;
  }

  #isWanted(key: GroupKey): boolean {
    return (this.#options.progress.rows.flagsOf(key) & FLAG_DEAD_LETTERING) !== 0;
  }

  #isApplied(key: GroupKey): boolean {
    const { rows } = this.#options.applied;
    const row = rows.find(key);
    if (row < 0 || (rows.flags(row) & FLAG_DEAD_LETTERING) === 0 || !this.#isWanted(key)) return false;
    // The applied row might still describe the previous letter, or a head that was removed.
    const working = this.#options.progress.rows;
    const at = working.find(key);
    return working.next(at) === rows.next(row) && working.deadLetters(at) === rows.deadLetters(row);
  }

  async #write(key: GroupKey): Promise<void> {
    const { term } = this.#options;
    if (!this.#admit(key)) return;
    const { rows } = this.#options.applied;
    const row = rows.row(rows.find(key));
    const letter = await this.#letter(key, row);
    const isLetter = letter !== null && typeof letter !== 'symbol';
    const written = isLetter ? await this.#attempt(letter) : NOT_WRITTEN;
    if (isLetter) this.#hindrance = written.result.type === 'retry' ? (written.result.code ?? null) : null;
    if (letter === HEAD_GONE) this.#dropHead(key, row);
    else if (letter === POLICY_GONE) this.#park(key, row, rows.details.get(key)?.reason ?? '');
    else if (written.result.type === 'recount') this.#recount(key, row, written.sequence);
    else if (isLetter && written.result.type !== 'retry') this.#finish(key, row, letter, written);
    else term.after(RETRY_MILLISECONDS, () => this.add(key));
  }

  /** Writes the letter. If the topic expects another sequence, searches for that sequence. */
  async #attempt(letter: DeadLetter): Promise<Written> {
    const sequence = letter.producerSequence;
    // After a recount, the topic can expect this sequence a second time. A late write by a former
    // leader would then store the letter twice. So if the sequence is above 1, send a probe first.
    // Write the letter only after a quorum has then confirmed that this replica still leads.
    let result = await this.#send({ ...letter, probe: sequence > 1 });
    if (wouldStore(result)) {
      if (!(await this.#leads())) return NOT_WRITTEN;
      result = await this.#send(letter);
    }
    return isUnexpected(result) ? this.#search(letter) : { result, sequence };
  }

  /** Probes for the sequence that the topic expects: first by doubling, then by bisection. */
  async #search(letter: DeadLetter): Promise<Written> {
    const probe = (producerSequence: number) => this.#send({ ...letter, producerSequence, probe: true });
    let low = 0;
    let high = Number.POSITIVE_INFINITY;
    while (high - low > 1) {
      const sequence = Math.min(Math.max(1, low * 2), Math.floor((low + high) / 2));
      const result = await probe(sequence);
      if (wouldStore(result) && sequence - 1 > low) {
        // Earlier releases wrote a letter without first correcting the count in the row. So this
        // one might already be stored at `sequence - 1`.
        const last = await probe(sequence - 1);
        if (wouldStore(last)) break;
        if (!isUnexpected(last)) return { result: last, sequence: sequence - 1 };
      }
      if (wouldStore(result)) return { result: { type: 'recount' }, sequence: sequence - 1 };
      if (!isUnexpected(result) || sequence >= SEQUENCE_MAX) return { result, sequence };
      if (result.type === 'refused' && result.code === 'SEQUENCE_GAP') high = sequence;
      else low = sequence;
    }
    // The topic changed during the search.
    return NOT_WRITTEN;
  }

  #send(letter: DeadLetter): Promise<DeadLetterResult> {
    const { clock, deadLetters, term } = this.#options;
    term.check();
    return term.wait(deadLetters.write(letter, clock.now() + ATTEMPT_MILLISECONDS));
  }

  #leads(): Promise<boolean> {
    const { term } = this.#options;
    return term.wait(new Promise((resolve) => term.askQuorum(resolve)));
  }

  /** Corrects the count of letters in the row, and queues the letter again. */
  #recount(key: GroupKey, begun: Row, letters: number): void {
    if (!this.#isAt(key, begun)) return;
    const { progress } = this.#options;
    progress.rows.setDeadLetters(progress.rows.find(key), letters);
    progress.touch(key);
    this.add(key);
  }

  /** Builds the letter for a group's head. Returns null if the log cannot be read now. */
  async #letter(key: GroupKey, row: Row): Promise<DeadLetter | typeof HEAD_GONE | typeof POLICY_GONE | null> {
    const { applied, kept, settings, state, timers, topic, partition } = this.#options;
    const { rows } = applied;
    const view = settings();
    const reason = rows.details.get(key)?.reason ?? '';
    const replacement = rows.replacements.get(key);
    const group = state.nameOf(key);
    const isTimer = timers !== null && (row.flags & FLAG_TIMER_AHEAD) !== 0;
    const read = isTimer ? timers.headAhead(key, row.settled) : kept.head(key, row.next);
    const head = await this.#options.term.wait(read).catch(orElse(undefined));
    if (head === undefined) return null;
    // Retention removed the message that failed. A later message is the head now.
    if (head === null || (!isTimer && head.sequence !== row.settled + 1)) return HEAD_GONE;
    if (view.deadLetterTopic === null) return POLICY_GONE;
    return {
      topic: view.deadLetterTopic,
      group,
      producerId: view.deadLetterProducer,
      producerSequence: row.deadLetters + 1,
      message: replacement ?? head.message,
      origin: {
        topic,
        subscription: view.id,
        partition,
        offset: head.offset,
        routeEpoch: row.routeEpoch,
        sequence: head.sequence,
      },
      failures: row.failures,
      reason,
    };
  }

  /** True if the group still waits for the letter that was started from the row `begun`. */
  #isAt(key: GroupKey, begun: Row): boolean {
    const { rows } = this.#options.progress;
    const row = rows.find(key);
    if (!this.#isWanted(key)) return false;
    return rows.next(row) === begun.next && rows.deadLetters(row) === begun.deadLetters;
  }

  /** Unblocks a group whose head was removed. Its next message is delivered, not dead-lettered. */
  #dropHead(key: GroupKey, begun: Row): void {
    if (!this.#isAt(key, begun)) return;
    this.#options.progress.dropHead(key);
    this.#options.onContinued(key);
  }

  /** Settles the head if the letter was stored. Parks the group if the letter was refused. */
  #finish(key: GroupKey, begun: Row, letter: DeadLetter, { result, sequence }: Written): void {
    const { progress, onContinued, timers } = this.#options;
    const { rows } = progress;
    if (result.type === 'refused') {
      this.#park(key, begun, result.code);
      return;
    }
    if (!this.#isAt(key, begun)) return;
    const isAhead = (begun.flags & FLAG_TIMER_AHEAD) !== 0;
    if (isAhead && timers?.of(key) === undefined) {
      // The group has just moved. The next attempt gets the receipt of the same letter.
      this.add(key);
      return;
    }
    this.stored++;
    this.last = { at: this.#options.clock.now(), group: letter.group, reason: letter.reason };
    const row = rows.find(key);
    rows.setFlags(row, rows.flags(row) & ~FLAG_DEAD_LETTERING);
    rows.setDeadLetters(row, sequence);
    timers?.end(key, timers.namesAt(key, letter.origin.sequence));
    if (isAhead) progress.dropHead(key);
    else progress.skipHead(key, letter.origin);
    // Replicas list a dead letter as an action when the flag changes from clear to set. So propose
    // the cleared flag now, before the next head can fail and set the flag again.
    progress.flushAll();
    onContinued(key);
  }

  #park(key: GroupKey, begun: Row, reason: string): void {
    const { clock, progress } = this.#options;
    const { rows } = progress;
    if (!this.#isAt(key, begun)) return;
    const row = rows.find(key);
    rows.setFlags(row, (rows.flags(row) & ~FLAG_DEAD_LETTERING) | FLAG_PARKED);
    rows.details.set(key, { reason, time: clock.wallTime() });
    progress.touch(key);
  }
}

const wouldStore = (result: DeadLetterResult): boolean =>
  result.type === 'refused' && result.code === 'SEQUENCE_CONFLICT';

const isUnexpected = (result: DeadLetterResult): boolean =>
  result.type === 'refused' && UNEXPECTED.includes(result.code);
