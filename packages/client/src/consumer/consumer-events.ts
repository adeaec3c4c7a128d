/**
 * The events of a consumer: for its owner, and as diagnostics channels for tools that observe the
 * process.
 */

import { type Channel, channel } from 'node:diagnostics_channel';
import type { SeriatimError } from '../contracts/error.ts';

/**
 * Events of {@link Consumer.events}, with their arguments. The consumer writes a line to stderr for
 * `connected`, `disconnected`, `failed`, `batchFailed`, `parked`, `slow` and `fellBehind`, unless the
 * application listens to that event. It writes at most 10 lines per second. After a message's fifth
 * failure, it writes only those of attempts 8, 16, 32 and so on.
 */
export interface ConsumerEvents {
  /** The consumer has its first connection, or one again after `disconnected`. */
  connected: [{ readonly topic: string; readonly subscription: string; readonly address: string }];
  /** The consumer has had no connection for a second, and keeps trying. `error` is the last one. */
  disconnected: [{ readonly topic: string; readonly subscription: string; readonly error: SeriatimError }];
  /**
   * A handler of {@link Consumer.run} threw, the broker refused the effects of its step, or a
   * message can't be decoded.
   */
  failed: [FailedEvent];
  /** A batch of so many messages failed, but none of them alone. If that is common, lower `batch`. */
  batchFailed: [{ readonly topic: string; readonly messages: number; readonly error: unknown }];
  /** A message was rejected, or failed too often or too long. Its group waits for an operator. */
  parked: [ParkedEvent];
  /** A handler has run for `handlerWarning` of {@link Consumer.run}, and still runs. */
  slow: [SlowEvent];
  /**
   * Retention removed messages before this subscription delivered them. The first consumer after a
   * creation or a reset also gets it if the start asks for messages that were removed already.
   */
  fellBehind: [FellBehindEvent];
  /**
   * The consumer has not heard from some partitions for 3 s, and keeps trying. Without a listener,
   * it emits a process warning with the code SERIATIM_PARTIAL.
   */
  partial: [PartialEvent];
  /** The consumer hears all partitions again after `partial`. */
  complete: [{ readonly topic: string; readonly subscription: string }];
  /** The leader of a partition serves this consumer. */
  attached: [{ readonly topic: string; readonly partition: number; readonly address: string }];
  /** The leader no longer serves this consumer, which looks for the next leader. */
  detached: [{ readonly topic: string; readonly partition: number; readonly address: string }];
  /**
   * The consumer lost the lease of a group before the broker confirmed all its messages. Those that
   * the broker has not settled are delivered again, to this or another consumer.
   */
  leaseLost: [LeaseLostEvent];
  /** The broker refused a settlement. */
  refused: [RefusedEvent];
  /** A stream to a node failed or could not be opened. The consumer opens it again. */
  streamError: [{ readonly topic: string; readonly address: string; readonly error: SeriatimError }];
}

/** A consumer gets only a part of its subscription's messages. */
export interface PartialEvent {
  readonly topic: string;
  readonly subscription: string;
  readonly missingPartitions: readonly number[];
  /** Why the first of them is missing. */
  readonly error: SeriatimError;
}

/** A message whose handler threw. */
export interface FailedEvent {
  readonly topic: string;
  readonly partition: number;
  readonly group: string;
  readonly sequence: number;
  readonly attempt: number;
  /** What the handler threw. */
  readonly error: unknown;
}

/** A message whose handler still runs. */
export interface SlowEvent extends Omit<FailedEvent, 'error'> {
  /** How long the handler has run. */
  readonly milliseconds: number;
}

/** A message that stops its group. */
export interface ParkedEvent {
  readonly topic: string;
  readonly partition: number;
  readonly group: string;
  readonly sequence: number;
  /** Of the last failure. */
  readonly reason: string;
}

/** Messages that retention removed before delivery. */
export interface FellBehindEvent {
  readonly topic: string;
  readonly partition: number;
  /** Empty: the messages may be of any group, and the sequences are offsets plus 1. */
  readonly group: string;
  readonly routeEpoch: number;
  readonly firstSequence: number;
  readonly lastSequence: number;
}

/** A lease that ended before everything was settled. */
export interface LeaseLostEvent {
  readonly topic: string;
  readonly partition: number;
  readonly group: string;
  readonly routeEpoch: number;
  /**
   * LEASE_EXPIRED, LEASE_TAKEN, GROUP_PARKED, GENERATION_CHANGED, GROUP_REWOUND, CANCELLED,
   * WRONG_CLUSTER or LEASE_LOST. GROUP_REWOUND also stands for other actions on the group's head.
   */
  readonly code: string;
}

/** A settlement that was refused. */
export interface RefusedEvent {
  readonly topic: string;
  readonly partition: number;
  readonly group: string;
  readonly sequence: number;
  /** A postponement has the kind `nack`. */
  readonly kind: 'ack' | 'nack' | 'reject' | 'extend' | 'begin' | 'release';
  /**
   * LEASE_LOST, SETTLEMENT_OUT_OF_ORDER or INVALID_REQUEST. After LEASE_LOST the settlement may
   * still have taken effect.
   */
  readonly code: string;
}

/** `seriatim:consumer:lost`: a {@link LeaseLostEvent}. */
export const lostChannel: Channel = channel('seriatim:consumer:lost');
/** `seriatim:consumer:refused`: a {@link RefusedEvent}. */
export const refusedChannel: Channel = channel('seriatim:consumer:refused');
/** `seriatim:consumer:stream-error`: { topic, address, error }. */
export const streamErrorChannel: Channel = channel('seriatim:consumer:stream-error');
