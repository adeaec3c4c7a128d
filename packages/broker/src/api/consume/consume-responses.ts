import type { Clock } from '@seriatim/multiraft';
import {
  CONSUME_EVENT_CODE_HANDED_OVER,
  CONSUME_EVENT_KIND_BEGUN,
  CONSUME_EVENT_KIND_FELL_BEHIND,
  CONSUME_EVENT_KIND_HELD,
  CONSUME_EVENT_KIND_LEADER_CHANGED,
  CONSUME_EVENT_KIND_LEASE_LOST,
  type ConsumeEvent,
  type ConsumeResponse,
  encodeConsumeResponse,
} from '@seriatim/protocol';
import type { ConsumerEvent, Delivery } from '../../contracts/consume.ts';
import { SettlementAnswers } from './settlement-answers.ts';

/** What a delivery says about its stream: the subscription, and what a step may do. */
type StreamFacts = Required<
  Pick<ConsumeResponse, 'subscriptionId' | 'canReply' | 'canRefuse' | 'canShareTimers'>
>;

/** The connection to a consumer. */
export interface ConsumeWire {
  /** Returns false if the connection is full until the session's `drained` is called. */
  write(bytes: Buffer): boolean;
  /**
   * Ends the stream: normally with null, otherwise with the reason. Called once; nothing is written
   * afterwards.
   */
  end(refusal: unknown): void;
  /**
   * Stops taking requests, or takes them again, while the link of a relayed stream is full. A
   * consumer inside the node needs none, because its credit limits its requests.
   */
  pause?(isPaused: boolean): void;
  /**
   * Calls `heard` once, when the connection answers a ping or closes. It also works after `end`.
   * Missing if the stream has no connection of its own.
   */
  readonly whenHeard?: (heard: () => void) => void;
}

/** Where a consumer finds the leader of a partition; empty and 0 if that is not known. */
export type LeaderHint = Pick<ConsumeEvent, 'leaderAddress' | 'leaderNode'>;

/**
 * Writes the responses of a consumer's stream. Deliveries leave at once. Events, and answers to
 * settlements, are gathered. They leave with the next delivery, or a turn later.
 */
export class ConsumeResponses {
  readonly answers: SettlementAnswers = new SettlementAnswers();
  readonly #clock: Clock;
  readonly #wire: ConsumeWire;
  readonly #onRefused: (rows: number) => void;
  #events: Partial<ConsumeEvent>[] = [];
  #scheduled = false;
  #over = false;
  /** True while the connection takes no more responses. */
  full = false;

  constructor(clock: Clock, wire: ConsumeWire, onRefused: (rows: number) => void) {
    this.#clock = clock;
    this.#wire = wire;
    this.#onRefused = onRefused;
  }

  deliver(
    partition: number,
    delivery: Delivery,
    generationOffset: number,
    { subscriptionId, canReply, canRefuse, canShareTimers }: StreamFacts,
  ): void {
    const columns = {
      partition,
      runLengths: delivery.runLengths,
      runOffsets: delivery.runOffsets,
      runSequences: delivery.runSequences,
      runRouteEpochs: delivery.runRouteEpochs,
      runTimestampsMs: delivery.runTimestamps,
      runAttempts: delivery.runAttempts,
      runTokenCounters: delivery.runTokenCounters,
      suspectRuns: delivery.suspectRuns,
      suspectWeights: delivery.suspectWeights,
      quietRuns: delivery.quietRuns,
      stateRuns: delivery.stateRuns,
      dueRuns: delivery.dueRuns,
      states: delivery.states,
      timerKeeping: delivery.timerKeeping,
      subscriptionId,
      canReply,
      canRefuse,
      canShareTimers,
      generation: delivery.generation + generationOffset,
      tokenEpoch: delivery.tokenEpoch,
      leaseMilliseconds: delivery.leaseMilliseconds,
    };
    this.#write(columns, delivery.body);
  }

  /** Adds an event. Fields that are left out keep their defaults. */
  event(event: Partial<ConsumeEvent>): void {
    this.#events.push(event);
    this.tellSoon();
  }

  /** Writes the gathered answers and events in a later turn, so that they leave together. */
  tellSoon(): void {
    if (this.#scheduled || this.#over) return;
    this.#scheduled = true;
    this.#clock.soon(() => {
      this.#scheduled = false;
      this.tell();
    });
  }

  /** Writes the gathered answers and events now. */
  tell(): void {
    this.#write({}, []);
  }

  /** Writes an empty response, unless responses wait already. */
  answerPing(): void {
    if (!this.#over && !this.full) this.full = !this.#wire.write(encodeConsumeResponse({}, []));
  }

  end(refusal: unknown): void {
    this.#over = true;
    this.#wire.end(refusal);
  }

  /**
   * Writes a delivery together with the gathered answers and events, unless all of them are empty.
   */
  #write(delivery: Partial<ConsumeResponse>, body: readonly Uint8Array[]): void {
    if (this.#over) return;
    const answers = this.answers.tell();
    const events = this.#events;
    if (answers === null && events.length === 0 && body.length === 0) return;
    this.#events = [];
    if (answers !== null && answers.refusedRows.length > 0) this.#onRefused(answers.refusedRows.length);
    const bytes = encodeConsumeResponse({ events, ...delivery, ...answers }, body);
    if (!this.#wire.write(bytes)) this.full = true;
  }
}

/**
 * Converts a partition's event to the one that the consumer gets. When the leadership has ended,
 * the partition's rows up to the stream's `lastRow` must be durable or refused.
 */
export function consumeEvent(
  partition: number,
  event: ConsumerEvent,
  leader: LeaderHint,
  lastRow: number,
): Partial<ConsumeEvent> {
  switch (event.type) {
    case 'held': {
      const { group, routeEpoch, tokenEpoch, tokenCounter } = event;
      return { kind: CONSUME_EVENT_KIND_HELD, partition, group, routeEpoch, tokenEpoch, tokenCounter };
    }
    case 'lease-lost': {
      const { group, routeEpoch, tokenEpoch, tokenCounter, reason, refused, lastSequence } = event;
      const kind = CONSUME_EVENT_KIND_LEASE_LOST;
      const details = { code: reason, ...refused, ...(lastSequence !== undefined && { lastSequence }) };
      return { kind, partition, group, routeEpoch, tokenEpoch, tokenCounter, ...details };
    }
    case 'begun': {
      const { group, routeEpoch, tokenEpoch, tokenCounter } = event;
      return { kind: CONSUME_EVENT_KIND_BEGUN, partition, group, routeEpoch, tokenEpoch, tokenCounter };
    }
    case 'fell-behind': {
      const { group, routeEpoch, firstSequence, lastSequence } = event;
      const kind = CONSUME_EVENT_KIND_FELL_BEHIND;
      return { kind, partition, group, routeEpoch, firstSequence, lastSequence };
    }
    case 'leadership-ended': {
      const changed = { kind: CONSUME_EVENT_KIND_LEADER_CHANGED, partition, ...leader, decidedRows: lastRow };
      return event.isHandedOver ? { ...changed, code: CONSUME_EVENT_CODE_HANDED_OVER } : changed;
    }
  }
}
