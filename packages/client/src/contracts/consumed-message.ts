import type { Duration } from './arguments.ts';
import type { PostponeOptions } from './postpone.ts';
import type { StoredMessage } from './record.ts';

/**
 * The fencing token of a lease. To compare two tokens of a group, compare the generations first,
 * then the route epochs, then the epochs, then the counters. The later token is higher.
 */
export interface LeaseToken {
  /** It rises with each reset. After a recovery or a restore it needs more than 32 bits. */
  readonly generation: number;
  /** It rises when the group moves to another partition, or ends and begins again. */
  readonly routeEpoch: number;
  readonly epoch: number;
  readonly counter: number;
}

/** How a message failed. */
export interface NackOptions {
  /**
   * Milliseconds until the next delivery, up to 24 hours.
   * @defaultValue the subscription's back-off
   */
  readonly delay?: number | undefined;
  /**
   * For people; cut to 1,024 bytes of UTF-8.
   * @defaultValue empty
   */
  readonly reason?: unknown;
}

/**
 * A message that its consumer may settle. To test a handler without a broker, make one with
 * {@link fakeMessage}.
 */
export interface ConsumedMessage extends StoredMessage {
  /**
   * 1 for the first delivery. It rises with each failure, and if a consumer crashes or loses its
   * lease while it has the message.
   */
  readonly attempt: number;
  /**
   * The fencing token, for writes to other systems. They should refuse a write if they have seen a
   * higher token for the group. Read the token at each use: it rises when the lease moves to
   * another leader.
   */
  readonly token: LeaseToken;
  /**
   * Aborts when the lease is lost or fails, or when the handler reaches its time limit. Another
   * consumer may then get the message, and settling it here does nothing. The messages of one lease
   * share a signal, so remove your listener when you have settled the message.
   */
  readonly signal: AbortSignal;
  /** True if the message is acknowledged, or its lease has ended. */
  readonly settled: boolean;
  /**
   * Acknowledges this message and all earlier ones in its group. The consumer sends
   * acknowledgements in batches; {@link Consumer.flush} waits for the broker's answer. Returns
   * false if the lease is lost; then nothing is settled.
   */
  ack(): boolean;
  /**
   * As {@link ack}, but waits for the broker's answer. True: the acknowledgement is durable. False:
   * the lease or the answer was lost, so the message may come again. Unlike {@link Consumer.flush},
   * it does not wait for other groups.
   */
  ackAndWait(): Promise<boolean>;
  /**
   * Says that the message failed. After the delay, any consumer may get it again, with the messages
   * after it. Returns false if the lease is lost. Throws SETTLEMENT_OUT_OF_ORDER if an earlier
   * message of the group is not settled, and INVALID_ARGUMENT. `delay` can be a text like `'5m'`.
   */
  nack(options?: NackOptions | { readonly delay?: Duration | undefined; readonly reason?: unknown }): boolean;
  /**
   * As {@link nack}, but without another attempt: the subscription's poison policy applies at once.
   * `reason` is a text or an error; it is empty by default. Of an error, the broker keeps the name,
   * the message and the first stack lines.
   */
  reject(reason?: unknown): boolean;
  /**
   * As {@link nack} with a delay of up to 24 hours, but it counts no failure, so `attempt` stays
   * as it is. Throws INVALID_ARGUMENT.
   */
  postpone(delay: Duration, reason?: unknown, options?: PostponeOptions): boolean;
  /**
   * Keeps the lease for at least this time from now: up to 1 hour, or 0 for the subscription's
   * lease time. Default: 0. Returns false if the lease is lost. Throws INVALID_ARGUMENT.
   */
  extend(duration?: Duration): boolean;
}
