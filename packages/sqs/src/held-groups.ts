import { randomUUID } from 'node:crypto';
import type { ConsumedMessage } from '@seriatim/client';
import type { ClientClock } from '@seriatim/client/internal';
import type { Deletes } from './deletes.ts';
import { invalid } from './fields.ts';
import { VISIBILITY_SECONDS_MAX } from './queue-attributes.ts';
import { SqsError } from './sqs-error.ts';

/** How far each renewal extends a lease. An endpoint that hangs keeps its groups for this time. */
export const LEASE_MILLISECONDS = 30_000;
const EXPIRED_REASON = 'the SQS client did not delete the message within its visibility timeout';
/** What a message costs in memory beside its content. */
const MESSAGE_OVERHEAD_BYTES = 512;
/** The message's place, the four numbers of the fencing token, and a random part. */
const HANDLE = /^(\d+-\d+-\d+)(?:\.\d+){4}\.[\da-f-]{36}$/;

/** A received message that is not deleted, and whose visibility timeout is not over. */
export interface InFlight {
  readonly handle: string;
  readonly message: ConsumedMessage;
}

interface Flight extends InFlight {
  readonly group: Group;
  readonly receivedAt: number;
  cancelTimeout: () => void;
}

interface Group {
  readonly key: string;
  /** The messages of one lease that are not acknowledged, in order. */
  readonly messages: ConsumedMessage[];
  /** Number of messages in flight. They stay in flight if the lease is lost. */
  inFlight: number;
  /** Places of the messages whose visibility timeout is over, while others are still in flight. */
  readonly expired: Set<string>;
}

export interface HeldGroupsPorts {
  readonly clock: Pick<ClientClock, 'now' | 'schedule'>;
  readonly deletes: Deletes;
  /** False if one more failure would park a group that must not be parked. */
  readonly mayFail: (head: ConsumedMessage) => boolean;
  /** A visibility timeout has ended. */
  readonly onExpired: () => void;
}

/**
 * The groups of one queue that this endpoint holds, under the rules of SQS. A group is *ready* if
 * it has messages, and none of them is in flight.
 */
export class HeldGroups {
  /** Approximate memory of all held messages. */
  bytes = 0;
  readonly #ports: HeldGroupsPorts;
  readonly #groups = new Map<string, Group>();
  /** Longest waiting first. */
  readonly #ready = new Set<Group>();
  /** Ready groups that are delivered again without counting a failure, possibly for ever. */
  readonly #repeating = new Set<Group>();
  readonly #flights = new Map<string, Flight>();

  constructor(ports: HeldGroupsPorts) {
    this.#ports = ports;
  }

  /** Groups that repeat for ever do not count, because they must not keep other groups out. */
  get readyGroups(): number {
    return this.#ready.size - this.#repeating.size;
  }

  get inFlightMessages(): number {
    return this.#flights.size;
  }

  /** Adds a message that the broker delivered. */
  add(message: ConsumedMessage): void {
    if (message.settled) return;
    // Messages without a group are one group in each partition.
    const key = message.group === '' ? String(message.partition) : `/${message.group}`;
    const group = this.#groups.get(key) ?? { key, messages: [], inFlight: 0, expired: new Set() };
    this.#groups.set(key, group);
    // Each lease has its own signal. A new lease begins at the first unsettled message.
    if (group.messages[0]?.signal !== message.signal) {
      this.#drop(group, group.messages.length);
      message.extend(LEASE_MILLISECONDS);
    }
    group.messages.push(message);
    this.bytes += bytesOf(message);
    this.#advance(group);
  }

  /** Puts up to `count` messages in flight, as many of one group as possible. */
  take(count: number, visibilitySeconds: number): InFlight[] {
    const flights: InFlight[] = [];
    for (const group of this.#ready) {
      this.#advance(group);
      for (const message of group.messages) {
        if (flights.length === count) break;
        if (this.#ports.deletes.isOwed(placeOf(message))) continue;
        flights.push(this.#begin(group, message, visibilitySeconds));
      }
      if (flights.length === count) break;
    }
    return flights;
  }

  isInFlight(handle: string): boolean {
    return this.#flights.has(handle);
  }

  /**
   * Deletes a message. Resolves when that is durable, or at once if the message waits behind an
   * open one. Rejects with an {@link SqsError}.
   */
  async delete(handle: string): Promise<void> {
    const place = placeIn(handle);
    const flight = this.#flights.get(handle);
    if (flight !== undefined) {
      this.#ports.deletes.remember(place, flight.message.group);
      this.#end(flight);
    }
    const entry = this.#ports.deletes.find(place);
    if (entry === undefined) {
      throw new SqsError('ReceiptHandleIsInvalid', 'the receipt handle has expired; the message comes again');
    }
    while (entry.state === 'sent') await entry.answered;
    if (entry.state === 'stored') return;
    const held = (flight?.group ?? this.#groups.get(`/${entry.group}`))?.messages ?? [];
    if (held.some((message) => !message.settled && placeOf(message) === place)) return;
    // The broker may have stored the acknowledgement, but only its answer proves that.
    throw new SqsError('ServiceUnavailable', 'the cluster has not confirmed the delete (outcome: unknown)');
  }

  /** Lets the visibility timeout end so many seconds from now. Throws an {@link SqsError}. */
  changeVisibility(handle: string, seconds: number): void {
    placeIn(handle);
    const flight = this.#flights.get(handle);
    if (flight === undefined) throw new SqsError('MessageNotInflight', 'the message is no longer in flight');
    const left = VISIBILITY_SECONDS_MAX - Math.floor((this.#ports.clock.now() - flight.receivedAt) / 1000);
    if (seconds > left)
      throw invalid('VisibilityTimeout', `at most ${left}, to end 12 hours after the receive`);
    flight.cancelTimeout();
    if (seconds === 0) this.#expire(flight);
    else this.#startTimeout(flight, seconds);
  }

  /** Extends all leases, also those of groups that no client has asked for yet. */
  renew(): void {
    for (const group of this.#groups.values()) {
      this.#advance(group);
      group.messages[0]?.extend(LEASE_MILLISECONDS);
    }
  }

  /** Forgets all messages, without blaming any. */
  clear(): void {
    for (const flight of this.#flights.values()) flight.cancelTimeout();
    this.#flights.clear();
    this.#groups.clear();
    this.#ready.clear();
    this.#repeating.clear();
  }

  #begin(group: Group, message: ConsumedMessage, visibilitySeconds: number): Flight {
    const { generation, routeEpoch, epoch, counter } = message.token;
    const handle = [placeOf(message), generation, routeEpoch, epoch, counter, randomUUID()].join('.');
    const flight = { handle, message, group, receivedAt: this.#ports.clock.now(), cancelTimeout: () => {} };
    this.#startTimeout(flight, visibilitySeconds);
    this.#flights.set(handle, flight);
    this.#ready.delete(group);
    this.#repeating.delete(group);
    group.inFlight++;
    return flight;
  }

  #startTimeout(flight: Flight, seconds: number): void {
    flight.cancelTimeout = this.#ports.clock.schedule(seconds * 1000, () => {
      this.#expire(flight);
      this.#ports.onExpired();
    });
  }

  #expire(flight: Flight): void {
    flight.group.expired.add(placeOf(flight.message));
    this.#end(flight);
  }

  #end(flight: Flight): void {
    flight.cancelTimeout();
    this.#flights.delete(flight.handle);
    flight.group.inFlight--;
    this.#advance(flight.group);
  }

  /** Sends the group's pending acknowledgements or its failure, and notes whether it is ready. */
  #advance(group: Group): void {
    const { deletes, mayFail } = this.#ports;
    const { messages } = group;
    if (messages[0]?.settled === true) this.#drop(group, messages.length);
    while (messages[0] !== undefined && deletes.isOwed(placeOf(messages[0]))) {
      deletes.sent(placeOf(messages[0]), messages[0].ackAndWait());
      this.#drop(group, 1);
    }
    if (group.inFlight > 0) return;
    const [head] = messages;
    if (head !== undefined && group.expired.has(placeOf(head))) {
      if (mayFail(head)) {
        head.nack({ delay: 0, reason: EXPIRED_REASON });
        this.#drop(group, messages.length);
      } else this.#repeating.add(group);
    }
    group.expired.clear();
    if (messages.length > 0) this.#ready.add(group);
    else {
      this.#ready.delete(group);
      this.#repeating.delete(group);
      this.#groups.delete(group.key);
    }
  }

  #drop(group: Group, count: number): void {
    for (const message of group.messages.splice(0, count)) this.bytes -= bytesOf(message);
  }
}

/** The time stamp separates the messages of a topic that was deleted and created again. */
const placeOf = ({ partition, offset, timestamp }: ConsumedMessage): string =>
  `${partition}-${offset}-${timestamp}`;

function placeIn(handle: string): string {
  const place = HANDLE.exec(handle)?.[1];
  if (place !== undefined) return place;
  throw new SqsError('ReceiptHandleIsInvalid', 'this endpoint did not issue this receipt handle');
}

function bytesOf({ value, headers }: ConsumedMessage): number {
  return headers.reduce((sum, header) => sum + header.value.length, value.length + MESSAGE_OVERHEAD_BYTES);
}
