import type { Buffer } from 'node:buffer';
import { markAsUntransferable } from 'node:worker_threads';
import {
  CONSUME_EVENT_KIND_ATTACHED,
  CONSUME_EVENT_KIND_BEGUN,
  CONSUME_EVENT_KIND_LEADER_CHANGED,
  CONSUME_EVENT_KIND_RECALLED,
  type ConsumeEvent,
  type ConsumeOpen,
  type ConsumeRequest,
  countRetries,
  type DecodedConsumeResponse,
  decodeConsumeResponse,
  encodeConsumeRequest,
  RefusalError,
  SETTLEMENT_KIND_ACK,
  SETTLEMENT_KIND_BEGIN,
  SETTLEMENT_KIND_EXTEND,
  SETTLEMENT_KIND_REJECT,
  SUSPECT_ROOM,
} from '@seriatim/protocol';
import type { SeriatimError } from '../contracts/error.ts';
import type { BrokerConnection, ClientClock, ConsumeCall, ConsumeListener } from '../contracts/ports.ts';
import { AnswerWait } from './answer-wait.ts';
import type { StreamConfig } from './consumer-config.ts';
import type { FailedEvent } from './consumer-events.ts';
import type { CreditAccount } from './credit.ts';
import { bytesOf, DeliveredRun, type Delivery, groupAt } from './delivery.ts';
import { type Failure, Lease, type LeaseStream } from './lease.ts';
import type { LeaseRegistry } from './lease-registry.ts';
import { endsLease, type SentRow, SettlementLedger, settles } from './settlement-ledger.ts';
import { LeaseSteps } from './steps/lease-steps.ts';
import { firstUnreadable } from './unreadable-message.ts';

/** With this many collected settlements, the stream sends them without lingering. */
const LINGER_ROWS_MAX = 1_024;
/** A remote worker starts the calls of a task within 100 ms. The rest is for the way there. */
const AHEAD_MILLISECONDS = 200;
/** Pause before rows are sent again that the broker refused with OVERLOADED. */
const OVERLOAD_PAUSE_MILLISECONDS = 50;
/** A stream that has received nothing for this long sends pings. */
const QUIET_MILLISECONDS = 4_000;
/** The least time that a ping has for its answer. It has the lease time if that is longer. */
const PING_MILLISECONDS_MIN = 10_000;
/** A stream assumes this lease time until a delivery tells the real one. */
const USUAL_LEASE_MILLISECONDS = 30_000;

/** What a stream tells the consumer about its messages. */
export interface DeliveryListener {
  delivered(delivery: Delivery): void;
  /** The lease's time is over by the local clock. The broker may not have ended it yet. */
  expired(lease: Lease): void;
  /** The broker refused a settlement. */
  refused(sent: SentRow, code: string): void;
  /** The broker refused the effects of a step. */
  stepRefused(event: ConsumeEvent): void;
  /** A message can't be decoded, so it is rejected. */
  unreadable(event: FailedEvent): void;
  /** Closes the consumer with this error. Resolves when its settlements are answered. */
  halt(error: SeriatimError): Promise<void>;
}

/** What a stream tells the part that opened it. */
export interface StreamOwner {
  event(stream: NodeStream, event: ConsumeEvent): void;
  /** After {@link NodeStream.awaitAnswers}: all rows have their answers. */
  answered(): void;
  /** The stream has ended. `error` is null if the broker ended it normally. */
  ended(stream: NodeStream, error: RefusalError | null): void;
}

export interface NodeStreamOptions {
  /** The node's advertised address. `connection` might lead to a node that relays. */
  readonly address: string;
  readonly topic: string;
  readonly subscription: string;
  readonly connection: BrokerConnection;
  readonly clock: ClientClock;
  readonly config: Pick<StreamConfig, 'hurriesEmits' | 'linger' | 'unansweredRowsMax'>;
  readonly leases: LeaseRegistry;
  readonly account: CreditAccount;
  readonly listener: DeliveryListener;
  readonly owner: StreamOwner;
}

/** A consumer's stream to one node: credit and settlements out; messages, answers and events in. */
export class NodeStream implements LeaseStream, ConsumeListener {
  readonly address: string;
  /** Partitions whose leader serves this stream. */
  readonly attached: Set<number> = new Set();
  /** True after the node has said that it ignores the rows that it has not answered. */
  ignoresFurtherRows = false;
  readonly #options: NodeStreamOptions;
  readonly #ledger: SettlementLedger;
  readonly #call: ConsumeCall;
  readonly #onExpired = (lease: Lease): void => this.#options.listener.expired(lease);
  readonly #hasSteps: boolean;
  #over = false;
  #leaving = false;
  #isClosing: boolean;
  /** Set by {@link awaitAnswers}. */
  #wait: AnswerWait | null = null;
  /** The events RECALLED that the next request confirms. */
  #recallsObeyed = 0;
  /** Until then, a worker may start calls of a recalled lease; monotonic milliseconds. */
  #aheadUntil = 0;
  #cancelTimer: (() => void) | null = null;
  #soon = false;
  /** When the last response came, in monotonic milliseconds. */
  #heardAt: number;
  /** When the oldest ping without a response was sent. */
  #pingedAt: number | null = null;
  /** On a slow link, the answer to a ping waits behind messages for up to the lease time. */
  #pingMilliseconds = USUAL_LEASE_MILLISECONDS;

  constructor(options: NodeStreamOptions, open: ConsumeOpen, isClosing: boolean) {
    this.#isClosing = isClosing;
    this.address = options.address;
    this.#options = options;
    this.#hasSteps = open.steps;
    this.#heardAt = options.clock.now();
    this.#ledger = new SettlementLedger(this, options.config.unansweredRowsMax);
    options.account.reset();
    options.account.onDue = () => this.#schedule();
    this.#call = options.connection.consume(this);
    this.#send(open);
  }

  changed(lease: Lease): void {
    this.#ledger.changed(lease);
    this.#schedule();
  }

  failed(lease: Lease, failure: Failure): void {
    this.#options.leases.failing.add(lease);
    this.#ledger.failed(lease, failure);
    this.#schedule();
  }

  extend(lease: Lease, milliseconds: number): void {
    this.#ledger.extend(lease, milliseconds);
    this.#schedule();
  }

  /** Sends without lingering, because the handling of the suspect waits for the answer. */
  begin(lease: Lease): void {
    this.#ledger.begin(lease);
    this.#sendSoon();
  }

  hurry(): void {
    this.#sendSoon();
  }

  emitted(): void {
    if (!this.#options.config.hurriesEmits) return;
    this.#ledger.emitted();
    this.#schedule();
  }

  /** Sends the collected settlements, and new credit if it is due. */
  flush(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    this.#soon = false;
    if (this.#over || this.#leaving || this.#wait?.isPaused) return;
    while (this.#ledger.ready || this.#recallsObeyed > 0 || this.#options.account.look())
      if (!this.#send(null)) return;
  }

  get hasUnansweredRows(): boolean {
    return this.#ledger.unanswered > 0;
  }

  /** When {@link awaitAnswers} was first called, in monotonic milliseconds; otherwise null. */
  get waitsSince(): number | null {
    return this.#wait?.since ?? null;
  }

  /** Prepares for the stream that replaces this one. See {@link AnswerWait}. */
  awaitAnswers(): void {
    this.#wait ??= new AnswerWait(this.#options.clock, () => this.flush());
  }

  /** Pings the node if the stream is quiet. Returns false if the node has not answered in time. */
  checkAlive(): boolean {
    const now = this.#options.clock.now();
    if (this.#over || this.#leaving || now - this.#heardAt < QUIET_MILLISECONDS) return true;
    this.#pingedAt ??= now;
    this.#send(null, true);
    return now - this.#pingedAt < this.#pingMilliseconds;
  }

  /** Tells the node at once that the consumer closes, even while settlements must wait. */
  announceClose(): void {
    if (this.#over || this.#leaving || this.#isClosing) return;
    this.#isClosing = true;
    this.#call.send(encodeConsumeRequest(this.#restated()));
  }

  /** Sends the last settlements and leaves. The broker then ends the stream. */
  leave(): void {
    this.#wait?.cancel();
    this.flush();
    if (this.#over || this.#leaving) return;
    this.#leaving = true;
    const settle = this.#ledger.take(this.#options.clock.now());
    // traefik passes the end of a stream on only after the client has closed its side.
    this.#call.send(encodeConsumeRequest({ ...settle, settleGroupMessages: [], leave: true }), true);
  }

  /** Ends the stream at once. Its owner is not called again. */
  cancel(): void {
    this.#stop();
    this.#call.cancel(this.#isClosing);
  }

  response(bytes: Buffer): void {
    if (this.#over) return;
    this.#heardAt = this.#options.clock.now();
    this.#pingedAt = null;
    // The values of many groups are views of these bytes. A transfer to a thread would empty all.
    markAsUntransferable(bytes.buffer);
    const response = this.#readable(() => decodeConsumeResponse(bytes));
    if (response !== null) this.#take(response);
  }

  ended(error: RefusalError | null): void {
    if (this.#over) return;
    this.#stop();
    this.#options.owner.ended(this, error);
  }

  /**
   * Handles a response. Answers and events come before its messages, in the order in which the
   * broker sent them.
   */
  #take(response: DecodedConsumeResponse): void {
    // The answer to a refused step ends its lease, which knows the attempt.
    for (const event of response.events) if (event.stepProblem) this.#options.listener.stepRefused(event);
    const { unanswered } = this.#ledger;
    this.#ledger.answered(
      response,
      (sent) => this.#durable(sent),
      (sent, code) => this.#refused(sent, code),
    );
    if (this.#ledger.unanswered < unanswered) this.#wait?.noteAnswers();
    for (const event of response.events) this.#tell(event);
    // An event may have replaced this stream with another one.
    if (this.#over) return;
    if (response.runLengths.length > 0) {
      const runs = this.#readable(() => this.#runsOf(response));
      if (runs === null) return;
      for (const at of response.dueRuns ?? []) runs[at]?.markDue();
      this.#deliver(response, runs);
    }
    if (this.#ledger.ready) this.#schedule();
    if (this.#wait !== null && !this.hasUnansweredRows) this.#options.owner.answered();
  }

  #tell(event: ConsumeEvent): void {
    const { partition, tokenEpoch, tokenCounter } = event;
    if (event.kind === CONSUME_EVENT_KIND_ATTACHED) this.#options.account.attached();
    if (event.kind === CONSUME_EVENT_KIND_LEADER_CHANGED)
      this.#ledger.answeredInPartition(partition, event.decidedRows, (sent) => this.#durable(sent));
    if (event.kind === CONSUME_EVENT_KIND_RECALLED) this.#recall(event);
    else if (event.kind !== CONSUME_EVENT_KIND_BEGUN) this.#options.owner.event(this, event);
    else this.#options.leases.find(partition, tokenEpoch, tokenCounter)?.trial?.begun();
  }

  #recall({ partition, tokenEpoch, tokenCounter }: ConsumeEvent): void {
    const { leases, clock } = this.#options;
    const lease = leases.find(partition, tokenEpoch, tokenCounter);
    const now = clock.now();
    lease?.recall();
    if (lease?.isAhead && lease.inHand) this.#aheadUntil = now + AHEAD_MILLISECONDS;
    // The node only counts confirmations, so none may pass an earlier one.
    if (now < this.#aheadUntil) clock.schedule(this.#aheadUntil - now, () => this.#confirmRecall(), 'pause');
    else this.#confirmRecall();
  }

  /** Sends without lingering, because an operator's pause waits for it. */
  #confirmRecall(): void {
    this.#recallsObeyed++;
    this.#sendSoon();
  }

  /** Delivers each suspect separately, because it waits for its turn. Quiet groups may go first. */
  #deliver(
    { partition, suspectRuns, suspectWeights, quietRuns }: DecodedConsumeResponse,
    runs: readonly DeliveredRun[],
  ): void {
    const { listener, account, clock } = this.#options;
    const others = suspectRuns.length === 0 ? runs : runs.filter((_run, at) => !suspectRuns.includes(at));
    const first = quietRuns > 0 && account.reservedMessages > 0 ? others.filter((run) => run.quiet) : [];
    for (const run of first) run.goFirst(clock.now());
    if (first.length > 0) listener.delivered({ partition, runs: first, suspectWeight: 0, first: true });
    if (others.length > first.length)
      listener.delivered({ partition, runs: others.slice(first.length), suspectWeight: 0 });
    suspectRuns.forEach((at, place) => {
      const suspectWeight = Math.min(suspectWeights?.[place] || SUSPECT_ROOM, SUSPECT_ROOM);
      listener.delivered({ partition, runs: runs.slice(at, at + 1), suspectWeight });
    });
  }

  /** Returns what `read` gives. If the bytes are invalid, it ends the stream and returns null. */
  #readable<T>(read: () => T): T | null {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.#call.cancel();
      const message = `a response of ${this.address} can not be read`;
      this.ended(new RefusalError('INTERNAL', message, { cause: error }));
      return null;
    }
  }

  #durable({ lease, kind, sequence }: SentRow): void {
    if (endsLease(kind)) lease.failureDurable = true;
    if (endsLease(kind) && lease.stream === this) this.#options.leases.release(lease);
    if (kind !== SETTLEMENT_KIND_ACK) return;
    lease.durableTo = Math.max(lease.durableTo, sequence);
    lease.answered(sequence);
    // The broker ends a lease when everything is settled. Later messages of the group come with a
    // new token.
    if (lease.ackedTo >= lease.last && !lease.ended && lease.stream === this)
      this.#options.leases.release(lease);
  }

  #refused(sent: SentRow, code: string): void {
    const { lease, kind, sequence, milliseconds, reason } = sent;
    // If the lease has left this stream, another stream sends the acknowledgement again, or the
    // loss was reported.
    const gone = lease.stream !== this && (kind === SETTLEMENT_KIND_ACK || !settles(kind));
    if (gone || code === 'NOT_LEADER') return;
    if (code !== 'OVERLOADED') {
      this.#options.listener.refused(sent, code);
      return;
    }
    if (endsLease(kind)) lease.failureSent = false;
    this.#options.clock.schedule(OVERLOAD_PAUSE_MILLISECONDS, () => {
      if (lease.stream !== this || this.#over) return;
      if (kind === SETTLEMENT_KIND_EXTEND) this.extend(lease, milliseconds);
      else if (kind === SETTLEMENT_KIND_BEGIN) this.begin(lease);
      else if (kind !== SETTLEMENT_KIND_ACK) this.failed(lease, { kind, sequence, milliseconds, reason });
      else {
        lease.ackSent = Math.min(lease.ackSent, lease.ackedTo);
        if (!lease.dirty) this.changed(lease);
        lease.dirty = true;
      }
    });
  }

  #runsOf(response: DecodedConsumeResponse): DeliveredRun[] {
    const { leases, topic, clock, account } = this.#options;
    const { partition, tokenEpoch, runLengths, leaseMilliseconds } = response;
    const now = clock.now();
    const runs: DeliveredRun[] = [];
    const messages = response.messageStarts.length;
    this.#pingMilliseconds = Math.max(PING_MILLISECONDS_MIN, leaseMilliseconds);
    account.received(messages, bytesOf(response, 0, messages), countRetries(response));
    let row = 0;
    for (let run = 0; run < runLengths.length; run++) {
      const counter = response.runTokenCounters[run] ?? 0;
      const first = response.runSequences[run] ?? 0;
      let lease = leases.find(partition, tokenEpoch, counter);
      if (lease === undefined) {
        const routeEpoch = response.runRouteEpochs[run] ?? 0;
        const group = groupAt(response, row);
        lease = new Lease(topic, partition, group, routeEpoch, first, this.#onExpired);
        leases.attach(lease, this, tokenEpoch, counter);
        lease.subscription = this.#options.subscription;
        lease.subscriptionId = response.subscriptionId ?? 0;
        lease.consumer = this.#options.listener;
        lease.generation = response.generation;
        // Only the first message of a lease starts its time; more messages do not renew it.
        lease.leaseMilliseconds = leaseMilliseconds;
        lease.renewed(now);
      }
      const length = runLengths[run] as number;
      if (row + length > messages) throw new RangeError(`run ${run} has fewer messages than ${length}`);
      lease.leaseMilliseconds = leaseMilliseconds;
      const delivered = new DeliveredRun(lease, response, run, row, account);
      const lastBefore = lease.last;
      lease.came(delivered);
      this.#failUnreadable(delivered, lastBefore);
      runs.push(delivered);
      row += length;
    }
    if (row !== messages) throw new RangeError(`${messages} messages, but the runs have ${row}`);
    if (this.#hasSteps) giveStates(response, runs);
    return runs;
  }

  /** `lastBefore` is the last sequence that the run's lease had before the run came. */
  #failUnreadable(run: DeliveredRun, lastBefore: number): void {
    const { lease } = run;
    const found = firstUnreadable(run.response, run.row, run.length);
    if (found === null || lease.ended || lease.unreadable !== null) return;
    const { index, cause } = found;
    const sequence = run.sequence + index;
    const reason = `the message can't be decoded: ${cause.message}`;
    const failure = { kind: SETTLEMENT_KIND_REJECT, sequence, milliseconds: 0, reason };
    const { topic, partition, group } = lease;
    const attempt = index === 0 ? run.attempt : 1;
    const event = { topic, partition, group, sequence, attempt, error: new Error(reason, { cause }) };
    // The application's listener must not run in the middle of a response or an acknowledgement.
    const onFailed = (): void => this.#options.clock.soon(() => this.#options.listener.unreadable(event));
    lease.failAfter({ after: index === 0 ? lastBefore : sequence - 1, failure, onFailed });
  }

  #schedule(): void {
    if (this.#over || this.#soon) return;
    const { clock, config } = this.#options;
    const isDue = this.#ledger.hasDueEmits || this.#ledger.gathered >= LINGER_ROWS_MAX;
    if (isDue || config.linger === 0) this.#sendSoon();
    else this.#cancelTimer ??= clock.schedule(config.linger, () => this.flush(), 'pause');
  }

  /** Sends after the current turn of the event loop. */
  #sendSoon(): void {
    if (this.#over || this.#soon) return;
    this.#soon = true;
    this.#options.clock.soon(() => {
      if (this.#soon) this.flush();
    });
  }

  /** Sends one request. Returns false if there was nothing to send. */
  #send(open: ConsumeOpen | null, ping = false): boolean {
    const { account, clock } = this.#options;
    const settle = this.#ledger.take(clock.now());
    const isDue = account.look();
    const credit = isDue ? account.grant() : { messages: 0, bytes: 0 };
    const recallsObeyed = this.#recallsObeyed;
    if (open === null && settle.settleKinds.length + recallsObeyed === 0 && !isDue && !ping) return false;
    this.#recallsObeyed = 0;
    this.#call.send(
      encodeConsumeRequest({
        open,
        creditMessages: Math.max(0, credit.messages),
        withdrawMessages: Math.max(0, -credit.messages),
        creditBytes: credit.bytes,
        ...this.#restated(),
        ...settle,
        settleGroupMessages: account.groupMessages === 0 ? [] : settle.settleGroupMessages,
        leave: false,
        ping,
        recallsObeyed,
      }),
    );
    return true;
  }

  /** The fields that each request states anew. */
  #restated(): Partial<ConsumeRequest> {
    const { reservedMessages, seeksQuiet, groupMessages, taskMessages, retriesBelow } = this.#options.account;
    return {
      reservedMessages,
      seeksQuiet,
      groupMessages,
      taskMessages,
      retriesBelow,
      closing: this.#isClosing,
    };
  }

  #stop(): void {
    this.#over = true;
    this.#wait?.cancel();
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    this.#soon = false;
    this.#options.account.onDue = () => {};
  }
}

function giveStates(response: DecodedConsumeResponse, runs: readonly DeliveredRun[]): void {
  const { stateRuns, states, timerKeeping, canRefuse = false } = response;
  let next = 0;
  runs.forEach((run, index) => {
    const { lease } = run;
    if (stateRuns[next] === index) run.stored = states[next++] ?? null;
    // The consumer forgets a lease when all is answered, but more messages might be on their way.
    if (lease.steps === null && run.stored === null && lease.group !== '') lease.release();
    lease.steps ??= new LeaseSteps();
    lease.steps.timerKeeping = timerKeeping;
    lease.steps.canRefuse = canRefuse;
  });
}
