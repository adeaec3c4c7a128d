import { setMaxListeners } from 'node:events';
import { type ConsumeEvent, SETTLEMENT_KIND_RELEASE } from '@seriatim/protocol';
import { SeriatimError } from '../contracts/error.ts';
import type { DeliveredRun } from './delivery.ts';
import type { LeaseSteps } from './steps/lease-steps.ts';

/** A settlement that ends its lease. */
export interface Failure {
  /** The SettlementKind NACK, REJECT, PARK, RELEASE, or one that postpones. */
  readonly kind: number;
  readonly sequence: number;
  /** As in `settle_milliseconds` of a ConsumeRequest. */
  readonly milliseconds: number;
  readonly reason: string;
}

/** The stream of a lease, which collects settlements and sends them later. */
export interface LeaseStream {
  /** `ackTo` is above what was sent. Called only once before the next send. */
  changed(lease: Lease): void;
  /** The lease's head failed. Acknowledgements are sent before the failure. */
  failed(lease: Lease, failure: Failure): void;
  extend(lease: Lease, milliseconds: number): void;
  /** Asks the broker to note that the handling of a suspect begins. */
  begin(lease: Lease): void;
  /** Sends what it has collected without lingering, because a caller waits for a reply. */
  hurry(): void;
  /** A step with emits is finished. The next handler waits for them. */
  emitted(): void;
}

/** The handling of a suspect. */
export interface Trial {
  /** The broker has noted that the handling begins. May be called more than once. */
  readonly begun: () => void;
  /** The head is settled, or the lease has ended. */
  readonly over: () => void;
}

/**
 * Milliseconds after a broken stream or a leader change, until the broker may give a lease to
 * others.
 */
export const RESUME_MILLISECONDS = 2_000;

/** The message by which a leader checks that nobody else has had the group. */
interface Head {
  readonly offset: number;
  readonly attempt: number;
}

/** A message that can't be decoded. The application gets neither it nor a later one. */
interface Unreadable {
  /** The sequence of the message that arrived before it. */
  readonly after: number;
  readonly failure: Failure;
  /** Called if the lease ends with `failure`. It can end in another way before that. */
  readonly onFailed: () => void;
}

interface Watcher {
  readonly sequence: number;
  readonly done: () => void;
}

/**
 * One consumer's right to one group, and how far the application has settled it. It needs a few
 * numbers per group, and nothing per message. Rarely used fields begin as null, because V8
 * allocates an object for each empty array and for each infinite number.
 */
export class Lease {
  readonly topic: string;
  readonly partition: number;
  readonly group: string;
  readonly routeEpoch: number;
  /** Identifies the group among all partitions. */
  readonly key: string;
  /** A lease that came later has a higher number; 0: not registered yet. */
  arrival = 0;
  tokenEpoch = 0;
  tokenCounter = 0;
  /**
   * The stream that has the lease. It is null after the stream broke or the partition's leader
   * changed, until another stream resumes the lease.
   */
  stream: LeaseStream | null = null;
  /** The stream whose `open` names the lease, until that stream answers. */
  named: LeaseStream | null = null;
  /** While it has no stream: from when another consumer may have the group; monotonic. */
  doubtfulAt: number | null = null;
  /** Last sequence that arrived. */
  last: number;
  /**
   * The application acknowledged up to `ackTo`. That is sent up to `ackSent`, and answered up to
   * `ackedTo`.
   */
  ackTo: number;
  ackSent: number;
  ackedTo: number;
  /**
   * Last sequence whose acknowledgement the broker accepted; 0: none. `ackedTo` also counts refused
   * acknowledgements, and messages that others settled.
   */
  durableTo = 0;
  /** Last sequence whose acknowledgement left on an earlier stream, and has an unknown outcome. */
  ackUnknownTo = 0;
  /** True if the stream knows that it has an acknowledgement to send. */
  dirty = false;
  /** True if the application was told that the lease is lost. */
  toldLost = false;
  /** What ended it. If that happened without a stream, it is sent when the lease is resumed. */
  failure: Failure | null = null;
  /** True after `failure` has left on the current stream. */
  failureSent = false;
  /** True after the broker has accepted `failure`. */
  failureDurable = false;
  /** Null in a subscription without steps. */
  steps: LeaseSteps | null = null;
  /** Set while a suspect of this lease has its turn. */
  trial: Trial | null = null;
  /** True while its suspect waits for room. It is then in no other group's way. */
  awaitsRoom = false;
  /** Last sequence that the application took. */
  taken: number;
  /** How many unsettled messages the broker is to give of this group; 0: not known yet. */
  groupMessages = 0;
  /** True if its waiting messages were dropped. It is given back when its handler ends. */
  shed = false;
  /** True if its last task has messages for several calls of a remote handler. */
  isAhead = false;
  /**
   * Until then it may wait for a handler, unless the handlers are overdue; monotonic. Null: it may
   * be given back at once. Infinity: it is a due retry, or was given back once and came again.
   */
  keptUntil: number | null = null;
  /** The last sequence of the cancel that has ended it. */
  cancelledTo = 0;
  /** The subscription's name. */
  subscription = '';
  /** Called when the lease ends while a batch has its messages. */
  onEnd: (() => void) | null = null;
  /** The subscription's id; 0: the node has not named it. */
  subscriptionId = 0;
  /** Null for a fake message. */
  consumer: { halt(error: SeriatimError): Promise<void> } | null = null;
  /** Set by {@link failAfter}. */
  unreadable: Unreadable | null = null;
  /** Of the subscription. A reset ends the lease. */
  generation = 0;
  /** The subscription's lease time. */
  leaseMilliseconds = 0;
  /** When the broker ends the lease, unless it is renewed; monotonic milliseconds. */
  deadline = 0;
  /**
   * A linked list of the runs that arrived. It starts at the run with the first message that is not
   * acknowledged.
   */
  #firstRun: DeliveredRun | null = null;
  #lastRun: DeliveredRun | null = null;
  /** The lease's first message, if that has failed before. No later message can have failures. */
  #retried: (Head & { readonly sequence: number }) | null = null;
  /** Milliseconds of a requested extension that was not sent yet. */
  #wanted = 0;
  readonly #onExpired: (lease: Lease) => void;
  #ended = false;
  /** Set by {@link recall}. */
  #recalled = false;
  #controller: AbortController | null = null;
  /** The code of the error that aborts the signal. */
  #reason = 'LEASE_LOST';
  #watchers: Watcher[] | null = null;

  /**
   * `first` is the sequence of the first message of the lease. `onExpired` is called when its time
   * is over by the local clock.
   */
  constructor(
    topic: string,
    partition: number,
    group: string,
    routeEpoch: number,
    first: number,
    onExpired: (lease: Lease) => void,
  ) {
    this.topic = topic;
    this.partition = partition;
    this.group = group;
    this.routeEpoch = routeEpoch;
    this.key = `${partition}/${group}`;
    this.last = first - 1;
    this.taken = first - 1;
    this.ackTo = first - 1;
    this.ackSent = first - 1;
    this.ackedTo = first - 1;
    this.#onExpired = onExpired;
  }

  /** True after the lease failed or was lost. Its messages can no longer be settled. */
  get ended(): boolean {
    return this.#ended;
  }

  /**
   * The first message that arrived and is not acknowledged, or null. If the broker certainly still
   * has the failures of an earlier message, it is that message. Otherwise the broker would take
   * them for failures of the later one, and refuse the lease.
   */
  get head(): Head | null {
    const retried = this.#retried;
    if (retried !== null && Math.max(this.ackedTo, this.ackUnknownTo) < retried.sequence) {
      return { offset: retried.offset, attempt: retried.attempt };
    }
    const run = this.#headRun();
    if (run === null) return null;
    const step = Math.max(0, this.ackTo + 1 - run.sequence);
    return { offset: run.offset + step, attempt: step === 0 ? run.attempt : 1 };
  }

  /** True if a cancel of its head has ended it. What its handler throws then is no failure. */
  get isCancelled(): boolean {
    return this.#reason === 'CANCELLED';
  }

  /** True after a pause has recalled the lease. */
  get recalled(): boolean {
    return this.#recalled;
  }

  /** True if the application has taken a message and not settled it. */
  get inHand(): boolean {
    return !this.#ended && this.taken > this.ackTo;
  }

  /** True if the application has acknowledged all messages that arrived. */
  get settled(): boolean {
    return this.ackTo >= this.last;
  }

  /**
   * Aborts when the lease is lost; `details.code` of its reason says why. It is created on first
   * access, because it costs more than a message.
   */
  get signal(): AbortSignal {
    if (this.#controller === null) {
      this.#controller = new AbortController();
      // The handler of each message may add a listener.
      setMaxListeners(0, this.#controller.signal);
    }
    if (this.#ended && !this.#controller.signal.aborted) this.#abort(this.#controller);
    return this.#controller.signal;
  }

  /** Adds a run that arrived. */
  came(run: DeliveredRun): void {
    if (run.sequence > this.last + 1) this.#settledBefore(run.sequence);
    if (run.attempt > 1) this.#retried = { offset: run.offset, attempt: run.attempt, sequence: run.sequence };
    this.last = run.lastSequence;
    if (this.#headRun() === null) this.#firstRun = run;
    else if (this.#lastRun !== null) this.#lastRun.next = run;
    this.#lastRun = run;
    if (this.#recalled) this.release();
  }

  /**
   * Acknowledges messages up to `sequence`. Returns false if the lease has ended; then it settles
   * nothing.
   */
  ack(sequence: number): boolean {
    if (this.#ended) return false;
    if (sequence <= this.ackTo) return true;
    const { unreadable } = this;
    this.ackTo = unreadable === null ? sequence : Math.min(sequence, unreadable.after);
    if (!this.dirty && this.stream !== null) {
      this.dirty = true;
      this.stream.changed(this);
    }
    if (this.trial !== null) this.#endTrial();
    if (this.ackTo === unreadable?.after) this.#endWithUnreadable(unreadable);
    if (this.#recalled) this.release();
    return true;
  }

  /** Fails an unreadable message as soon as the messages up to `after` are acknowledged. */
  failAfter(unreadable: Unreadable): void {
    this.unreadable = unreadable;
    if (this.ackTo >= unreadable.after) this.#endWithUnreadable(unreadable);
  }

  /** True if the broker must still learn more than that the lease was given back. */
  get hasPendingSettlement(): boolean {
    // Only a plain release has no sequence.
    return this.ackTo > this.ackedTo || (this.failure?.sequence ?? 0) > 0;
  }

  /** Starts the turn of a suspect. */
  begin(trial: Trial): void {
    this.trial = trial;
    this.stream?.begin(this);
  }

  /**
   * Fails the head of the group and ends the lease. Returns false if the lease has already ended.
   * Throws SETTLEMENT_OUT_OF_ORDER if `sequence` is not the head.
   */
  fail(failure: Failure): boolean {
    if (this.#ended) return false;
    const { sequence } = failure;
    // Sequences of messages without a group have gaps, so only the broker can check them.
    if (sequence <= this.ackTo || (this.group !== '' && sequence !== this.ackTo + 1)) {
      throw new SeriatimError(
        'SETTLEMENT_OUT_OF_ORDER',
        `message ${sequence} of group "${this.group}" can't fail now: the next message to settle is ${this.ackTo + 1}`,
        { details: { group: this.group, partition: this.partition, sequence, head: this.ackTo + 1 } },
      );
    }
    this.#endWith(failure);
    return true;
  }

  /**
   * Gives the group back, unless the application has one of its messages. Other consumers then get
   * it at once, and nothing counts as a failure.
   */
  release(): void {
    if (this.#ended || this.settled || this.inHand) return;
    this.#endWith({ kind: SETTLEMENT_KIND_RELEASE, sequence: 0, milliseconds: 0, reason: '' });
  }

  /** Drops the waiting messages. The extension tells the broker to send no more. */
  dropWaiting(): void {
    this.shed = true;
    this.groupMessages = 1;
    this.extend(0);
  }

  /** Call it before a message begins. Ends the lease if another consumer might have the group. */
  endIfStale(now: number): void {
    if (this.isOver(now)) this.expire();
    else if (this.doubtfulAt !== null && now >= this.doubtfulAt) this.release();
  }

  /** Drops the waiting messages, and gives the group back when those in hand are settled. */
  recall(): void {
    this.#recalled = true;
    this.shed = true;
    this.release();
  }

  /** Ends the lease without a failure. The messages up to `sequence` come again one by one. */
  split(sequence: number): void {
    this.#endWith({ kind: SETTLEMENT_KIND_RELEASE, sequence, milliseconds: 0, reason: '' });
  }

  /** Its messages no longer count as waiting for a handler. Their bytes still use credit. */
  freeMessageCredit(): void {
    for (let run = this.#headRun(); run !== null; run = run.next) run.begin();
  }

  /** Asks for a longer lease. Returns false if the lease has ended. */
  extend(milliseconds: number): boolean {
    if (this.#ended) return false;
    this.#wanted = Math.max(this.#wanted, milliseconds);
    this.stream?.extend(this, milliseconds);
    return true;
  }

  /**
   * Notes that an acknowledgement or an extension is being sent, which renews the lease.
   * `milliseconds` is the length of an extension; 0: the subscription's lease time. A renewal never
   * shortens the lease.
   */
  renewed(now: number, milliseconds = 0): void {
    if (milliseconds > 0) this.#wanted = 0;
    // The broker refuses a renewal that comes too late, so no waiting message may begin.
    if (now > this.deadline && this.taken < this.last) return;
    this.deadline = Math.max(this.deadline, now + (milliseconds || this.leaseMilliseconds));
  }

  /** True if at most three quarters of the subscription's lease time are left. */
  isDue(now: number): boolean {
    return (this.deadline - now) * 4 <= this.leaseMilliseconds * 3;
  }

  /**
   * True if the broker has ended the lease by now, according to the local clock. It is false while
   * a stream has named the lease, because that stream's answer decides.
   */
  isOver(now: number): boolean {
    if (this.stream !== null) return now > this.deadline;
    return (
      this.named === null && now > this.deadline + Math.max(0, RESUME_MILLISECONDS - this.leaseMilliseconds)
    );
  }

  /** Ends the lease because its time is over, even if the broker has not said so yet. */
  expire(): void {
    this.#onExpired(this);
  }

  /**
   * Continues on a new stream. It sends settlements without an answer again, and a longer extension
   * too.
   */
  resume(now: number): void {
    const { stream, failure } = this;
    const left = Math.max(this.#wanted, Math.ceil(this.deadline - now));
    this.deadline = now + this.leaseMilliseconds;
    this.doubtfulAt = null;
    if (stream === null) return;
    if (this.trial !== null) stream.begin(this);
    if (left > this.leaseMilliseconds) {
      // Keep it until it is sent, because this stream may break before that.
      this.#wanted = left;
      stream.extend(this, left);
    }
    if (failure !== null) stream.failed(this, failure);
    else if (this.ackTo > this.ackedTo) {
      this.ackSent = this.ackedTo;
      this.dirty = true;
      stream.changed(this);
    }
  }

  /** Notes a loss, and gives the reason for the application. A cancel may cover only finished messages. */
  noteLoss({ code, lastSequence }: Pick<ConsumeEvent, 'code' | 'lastSequence'>): string {
    if (code === 'CANCELLED') this.cancelledTo = lastSequence;
    const isPastCancel = code === 'CANCELLED' && lastSequence <= this.ackTo && lastSequence < this.last;
    return isPastCancel ? 'GROUP_REWOUND' : code;
  }

  /** Ends the lease for the application. Its signal aborts with `code` as the reason. */
  end(code: string): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#reason = code;
    if (this.#controller !== null) this.#abort(this.#controller);
    if (this.trial !== null) this.#endTrial();
    this.onEnd?.();
  }

  /** Aborts the signal that the application has. If the lease goes on, it gets a new signal. */
  interrupt(reason: unknown): void {
    this.#controller?.abort(reason);
    if (!this.#ended) this.#controller = null;
  }

  /** The broker answered settlements up to `sequence`. */
  answered(sequence: number): void {
    if (sequence > this.ackedTo) this.ackedTo = sequence;
    this.#wake((watcher) => watcher.sequence <= sequence);
  }

  /** Wakes all watchers, because no more answers will come. */
  over(): void {
    this.#wake(() => true);
  }

  /**
   * Calls `done` when settlements up to `sequence` are answered, or never will be. Infinity waits
   * for the answer to a failure.
   */
  watch(sequence: number, done: () => void): void {
    this.#watchers ??= [];
    this.#watchers.push({ sequence, done });
  }

  /**
   * Handles a gap before `sequence`. This consumer had settled everything, and another one settled
   * the messages in the gap before the lease was resumed.
   */
  #settledBefore(sequence: number): void {
    if (this.group === '') return;
    this.ackTo = Math.max(this.ackTo, sequence - 1);
    this.ackSent = Math.max(this.ackSent, sequence - 1);
    this.answered(sequence - 1);
  }

  #endWith(failure: Failure): void {
    this.failure = failure;
    this.stream?.failed(this, failure);
    this.end('LEASE_LOST');
  }

  #endWithUnreadable({ failure, onFailed }: Unreadable): void {
    this.#endWith(failure);
    onFailed();
  }

  #endTrial(): void {
    const { trial } = this;
    this.trial = null;
    trial?.over();
  }

  #headRun(): DeliveredRun | null {
    let run = this.#firstRun;
    while (run !== null && run.lastSequence <= this.ackTo) {
      const { next } = run;
      // Cuts the list, so that a message that the application keeps does not keep later runs in
      // memory.
      run.next = null;
      run = next;
    }
    this.#firstRun = run;
    return run;
  }

  #wake(due: (watcher: Watcher) => boolean): void {
    if (this.#watchers === null || this.#watchers.length === 0) return;
    const ready = this.#watchers.filter(due);
    this.#watchers = this.#watchers.filter((watcher) => !due(watcher));
    for (const { done } of ready) done();
  }

  #abort(controller: AbortController): void {
    const { group, partition } = this;
    const details = { group, partition, code: this.#reason };
    controller.abort(
      this.isCancelled
        ? new SeriatimError('CANCELLED', `a message of group "${group}" was cancelled`, { details })
        : new SeriatimError('LEASE_LOST', `the lease of group "${group}" ended: ${this.#reason}`, {
            details,
          }),
    );
  }
}
