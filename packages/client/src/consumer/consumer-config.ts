import { CONSUME_CREDIT_BYTES_MAX, CONSUME_CREDIT_MESSAGES_MAX } from '@seriatim/protocol';
import {
  type Check,
  type Checks,
  optional,
  TIMER_MILLISECONDS_MAX,
  wholeNumber,
} from '../contracts/arguments.ts';

/** Limits of a consumer. All are whole numbers; times are at most 2^31 - 1, the limit of timers. */
export interface ConsumerConfig {
  /**
   * Maximum number of messages that brokers may send before the application takes them. All
   * partitions share it evenly. {@link Consumer.batches} asks for all of it. {@link Consumer.run}
   * and a loop over messages ask only for what they can begin at once, and for what they handle in
   * 100 ms. Default: 32,768.
   */
  readonly creditMessages: number;
  /**
   * The same limit in bytes. One message may exceed it, if it is larger than what is left.
   * Default: 8,388,608.
   */
  readonly creditBytes: number;
  /**
   * Maximum number of unsettled messages of one group. Set it if your loop keeps messages for a
   * long time. The broker's own limit of 1,024 always applies. Default: 0, only that limit.
   */
  readonly groupMessagesMax: number;
  /**
   * How long settlements are collected before they are sent; 0: until the end of the event loop's
   * turn. `flush` sends them at once. Default: 2.
   */
  readonly lingerMilliseconds: number;
  /**
   * How many settlements one stream may have without an answer. Further ones wait, merged to one
   * per group. At most 524,288, which is half of what a broker keeps. Default: 32,768.
   */
  readonly unansweredRowsMax: number;
  /**
   * The consumer extends the leases of waiting messages as long as the application takes a message
   * or a batch at least this often. An application that takes none for longer counts as stuck, and
   * its groups go to other consumers. Default: 300,000.
   */
  readonly takeWithinMilliseconds: number;
  /**
   * How often the consumer looks for new partitions and nodes while all streams work.
   * Default: 5,000.
   */
  readonly pollMilliseconds: number;
  /** The consumer fails after this time without any stream; 0: it retries forever. Default: 0. */
  readonly timeoutMilliseconds: number;
}

/** The defaults. */
export const DEFAULT_CONSUMER_CONFIG: ConsumerConfig = Object.freeze({
  creditMessages: 32_768,
  creditBytes: 8 * 1024 * 1024,
  groupMessagesMax: 0,
  lingerMilliseconds: 2,
  unansweredRowsMax: 32_768,
  takeWithinMilliseconds: 300_000,
  pollMilliseconds: 5_000,
  timeoutMilliseconds: 0,
});

const count = (least: number, most: number): Check<number | undefined> => optional(wholeNumber(least, most));

/** The range of each limit. */
export const CONSUMER_CONFIG_CHECKS: Checks<Partial<ConsumerConfig>> = {
  creditMessages: count(1, CONSUME_CREDIT_MESSAGES_MAX),
  creditBytes: count(1, CONSUME_CREDIT_BYTES_MAX),
  groupMessagesMax: count(0, CONSUME_CREDIT_MESSAGES_MAX),
  lingerMilliseconds: count(0, TIMER_MILLISECONDS_MAX),
  unansweredRowsMax: count(1, 524_288),
  takeWithinMilliseconds: count(1, TIMER_MILLISECONDS_MAX),
  pollMilliseconds: count(1, TIMER_MILLISECONDS_MAX),
  timeoutMilliseconds: count(0, TIMER_MILLISECONDS_MAX),
};
