import { type Consumer, SeriatimError } from '@seriatim/client';
import { type ClientClock, deliveriesOf, trustSuspects } from '@seriatim/client/internal';
import { contentBytes } from './held-bytes.ts';
import { HeldGroups, type HeldGroupsPorts, type InFlight, LEASE_MILLISECONDS } from './held-groups.ts';
import type { SqsLimits } from './limits.ts';
import type { ReceiptLog } from './receipt-log.ts';
import { isLate } from './receipts.ts';
import { SqsError } from './sqs-error.ts';

/** The receiver takes messages from its consumer until so many groups are ready. */
const READY_GROUPS_TARGET = 64;
/** The same while it expects a message that was given back, which comes behind the backlog. */
const READY_GROUPS_MAX = 1_024;
/** Even a short poll waits this long, because a message that was just sent is still on its way. */
const WAIT_MILLISECONDS_MIN = 100;
/** The same for a new receiver, whose consumer must connect first. */
const CONNECT_MILLISECONDS = 1_000;
/** Polls wait this long after an arrival, so that one answer has messages of several partitions. */
const LINGER_MILLISECONDS = 5;
/** The same for the first arrival, so that the oldest message of all partitions comes first. */
const FIRST_LINGER_MILLISECONDS = 100;
/** An attempt keeps its messages in memory, so the ended ones go after so many new bytes. */
const ATTEMPT_BYTES_MAX = 4 * 1024 * 1024;

/** What a `ReceiveMessage` request asks for. */
export interface Poll {
  readonly count: number;
  readonly visibilitySeconds: number;
  readonly waitSeconds: number;
  /** A retry with the same id gets the same messages, if all of them are still in flight. */
  readonly attemptId: string | undefined;
  /** Aborts when the client has gone. */
  readonly signal: AbortSignal;
}

interface WaitingPoll extends Poll {
  readonly answer: (result: Promise<InFlight[]> | Error | null) => void;
}

export interface ReceiverOptions extends Omit<HeldGroupsPorts, 'onAdvanced'> {
  readonly log: ReceiptLog;
  readonly newConsumer: () => Consumer;
  readonly clock: ClientClock;
  readonly limits: SqsLimits;
}

/** Serves the polls, deletes and visibility changes of one queue with one consumer. */
export class Receiver {
  /** `draining`: it takes deletes, but gives no more messages. */
  phase: 'open' | 'draining' | 'closed' = 'open';
  readonly groups: HeldGroups;
  readonly #options: ReceiverOptions;
  /** Longest waiting first. */
  readonly #polls = new Set<WaitingPoll>();
  readonly #attempts = new Map<string, InFlight[]>();
  /** Bytes of the attempts since the ended ones were last removed. */
  #newAttemptBytes = 0;
  /** Null until it is needed, so that an endpoint without polls keeps no groups from others. */
  consumer: Consumer | null = null;
  #connectedAt = 0;
  /** True until the delete that made it connect is acknowledged, or a lease time has passed. */
  #isNeeded = (): boolean => false;
  /** True until the linger after the first arrival is over. A new poll waits for that too. */
  #awaitsFirstArrivals = true;
  #cancelLinger: (() => void) | null = null;
  #cancelRenewal = (): void => {};
  #wakePump = (): void => {};

  constructor(options: ReceiverOptions) {
    this.#options = options;
    this.groups = new HeldGroups({ ...options, onAdvanced: () => this.#serveSoon() });
    options.log.onChange = (key) => this.groups.advance(key);
    this.#renew();
  }

  get busy(): boolean {
    const isLocal = this.#options.log.phase === 'local';
    return this.#polls.size > 0 || this.#isNeeded() || (isLocal && this.groups.inFlightMessages > 0);
  }

  /** Resolves with messages as soon as there are some, or with none when the wait is over. */
  async receive(poll: Poll): Promise<InFlight[]> {
    const { clock, limits } = this.#options;
    this.#connect();
    const earlier = poll.attemptId === undefined ? undefined : this.#attempts.get(poll.attemptId);
    if (earlier?.every((flight) => this.groups.isInFlight(flight.handle) && !isWithdrawn(flight))) {
      const [seconds, start] = [poll.visibilitySeconds, Date.now()];
      const changes = earlier.map(({ handle }) => this.groups.changeVisibility(handle, seconds, start));
      const results = await Promise.allSettled(changes);
      if (!isLate(start, seconds) && results.every(({ status }) => status === 'fulfilled')) return earlier;
    }
    if (this.groups.inFlightMessages >= limits.inFlightMessagesMax) {
      const message = `${this.groups.inFlightMessages} messages are in flight`;
      throw new SqsError('OverLimit', `${message} (limit inFlightMessagesMax); delete some`);
    }
    if (this.#polls.size >= limits.waitingPollsMax) {
      const message = `${this.#polls.size} polls wait already (limit waitingPollsMax)`;
      throw new SqsError('RequestThrottled', message);
    }
    const wait = Math.max(poll.waitSeconds * 1000, WAIT_MILLISECONDS_MIN);
    const deadline = Math.max(clock.now() + wait, this.#connectedAt);
    while (!poll.signal.aborted && this.phase !== 'closed' && clock.now() < deadline) {
      const flights = await this.#wait(poll, deadline - clock.now());
      if (flights === null) break;
      if (flights.length === 0) continue;
      if (poll.attemptId !== undefined) this.#remember(poll.attemptId, flights);
      if (poll.visibilitySeconds === 0) await this.#whenReturned(flights.map(({ handle }) => handle));
      return flights;
    }
    return [];
  }

  /** Counts these messages until their answer has left, because they may be deleted or expire first. */
  holdUntil(flights: readonly InFlight[], answered: Promise<void>): void {
    const { memory } = this.#options;
    for (const { message } of flights) memory.hold(message);
    void answered.then(() => {
      for (const { message } of flights) memory.release(message);
      this.#wakePump();
    });
  }

  #remember(attemptId: string, flights: InFlight[]): void {
    this.#attempts.set(attemptId, flights);
    for (const { message } of flights) this.#newAttemptBytes += contentBytes(message);
    if (this.#newAttemptBytes > ATTEMPT_BYTES_MAX) this.#removeEndedAttempts();
  }

  #removeEndedAttempts(): void {
    this.#newAttemptBytes = 0;
    for (const [id, flights] of this.#attempts) {
      if (!flights.every(({ handle }) => this.groups.isInFlight(handle))) this.#attempts.delete(id);
    }
  }

  /** Gives null if the wait is over, and no messages if the poll's turn has failed. */
  #wait(poll: Poll, milliseconds: number): Promise<InFlight[] | null> {
    return new Promise((resolve, reject) => {
      const giveUp = (): void => waiting.answer(null);
      const cancel = this.#options.clock.schedule(milliseconds, () => {
        if (this.groups.returning.size === 0) giveUp();
        else void this.#serveAfterReturns().then(giveUp);
      });
      const waiting: WaitingPoll = {
        ...poll,
        answer: (result) => {
          cancel();
          poll.signal.removeEventListener('abort', giveUp);
          this.#polls.delete(waiting);
          if (result instanceof Error) reject(result);
          else resolve(result);
        },
      };
      poll.signal.addEventListener('abort', giveUp);
      this.#polls.add(waiting);
      if (!this.#awaitsFirstArrivals) this.#serve();
    });
  }

  /** Deletes a message. If no lease holder acknowledges it soon, this receiver connects. */
  async delete(handle: string, askedAt: number): Promise<void> {
    if (this.#options.log.phase === 'local') this.#connect();
    await this.groups.delete(handle, askedAt);
    if (this.consumer !== null) return;
    this.#options.clock.schedule(CONNECT_MILLISECONDS, () => {
      if (this.consumer !== null || !this.groups.awaitsAcknowledgement(handle)) return;
      this.#isNeeded = () =>
        Date.now() < askedAt + LEASE_MILLISECONDS && this.groups.awaitsAcknowledgement(handle);
      this.#connect();
    });
  }

  /** Changes a visibility timeout. For 0, it resolves when the next poll can get the message. */
  async changeVisibility(handle: string, seconds: number, askedAt: number): Promise<void> {
    await this.groups.changeVisibility(handle, seconds, askedAt);
    if (seconds === 0) await this.#whenReturned([handle]);
  }

  #whenReturned(handles: readonly string[]): Promise<void> {
    // A pump that is full then ends the wait at once.
    this.#wakePump();
    return this.groups.whenReturned(handles);
  }

  /** Gives all groups back, which counts as no failure. Waiting polls get `error`, or nothing. */
  async close(error?: Error): Promise<void> {
    this.phase = 'closed';
    this.#cancelRenewal();
    this.groups.renew();
    this.groups.clear();
    for (const poll of this.#polls) poll.answer(error ?? null);
    this.#wakePump();
    await this.consumer?.close();
  }

  #connect(): void {
    if (this.consumer !== null || this.phase === 'closed') return;
    this.consumer = this.#options.newConsumer();
    this.#connectedAt = this.#options.clock.now() + CONNECT_MILLISECONDS;
    trustSuspects(this.consumer);
    // Without a listener, the consumer would write a line each time a queue is used again.
    this.consumer.events.on('connected', () => {});
    this.#pump(this.consumer).catch((error: Error) => this.close(error));
  }

  async #pump(consumer: Consumer): Promise<void> {
    const groups = this.groups;
    const { memory } = this.#options;
    const readyMax = (): number => (groups.returning.size > 0 ? READY_GROUPS_MAX : READY_GROUPS_TARGET);
    const mustWait = (): boolean =>
      this.phase !== 'closed' && (groups.readyGroups >= readyMax() || !memory.hasRoom);
    for await (const batch of deliveriesOf(consumer)) {
      if (this.phase === 'closed') return;
      for (const message of batch) groups.add(message);
      while (mustWait()) {
        // No group can come back while the pump waits.
        groups.returning.endAll();
        await new Promise<void>((resolve) => {
          this.#wakePump = resolve;
        });
      }
    }
  }

  #serveSoon(): void {
    const linger = this.#awaitsFirstArrivals ? FIRST_LINGER_MILLISECONDS : LINGER_MILLISECONDS;
    this.#cancelLinger ??= this.#options.clock.schedule(linger, async () => {
      // A client may have given a message back while no endpoint held its group.
      if (this.#awaitsFirstArrivals) await this.groups.returning.waitBriefly();
      this.#awaitsFirstArrivals = false;
      this.#cancelLinger = null;
      this.#serve();
    });
  }

  async #serveAfterReturns(): Promise<void> {
    await this.groups.returning.waitBriefly();
    this.#serve();
  }

  #serve(): void {
    for (const poll of this.#polls) {
      const space = this.#options.limits.inFlightMessagesMax - this.groups.inFlightMessages;
      if (this.phase !== 'open' || space <= 0) break;
      const count = Math.min(poll.count, space);
      const taken = this.groups.take(count, poll.visibilitySeconds, poll.signal);
      if (taken === null) break;
      poll.answer(taken);
    }
    this.#wakePump();
  }

  #renew(): void {
    this.groups.renew();
    this.#removeEndedAttempts();
    this.#serve();
    this.#cancelRenewal = this.#options.clock.schedule(LEASE_MILLISECONDS / 6, () => this.#renew());
  }
}

/** True if an operator has ended the message's lease, for example by deleting its group. */
function isWithdrawn({ message: { signal } }: InFlight): boolean {
  const code = signal.reason instanceof SeriatimError ? signal.reason.details['code'] : null;
  return code === 'GROUP_REWOUND' || code === 'CANCELLED';
}
