import {
  BATCH_MESSAGES_MAX,
  CONSUME_CREDIT_BYTES_MAX,
  CONSUME_CREDIT_MESSAGES_MAX,
  TASK_MESSAGES_MAX,
  TOPIC_NAME,
} from '@seriatim/protocol';
import {
  abortSignal,
  accepting,
  type Check,
  type Checks,
  type Duration,
  duration,
  fields,
  flag,
  type InMilliseconds,
  invalidArgument,
  milliseconds,
  optional,
  options,
  TIMER_MILLISECONDS_MAX,
  type WithDurations,
  wholeNumber,
} from '../contracts/arguments.ts';

/** Limits of a consumer. All are whole numbers. Times are milliseconds, up to 2^31 - 1. */
export interface ConsumerConfig {
  /**
   * Maximum number of messages that brokers may send before the application takes them. All
   * partitions share it evenly. A consumer asks only for what it can begin at once, and for what it
   * handles in 100 ms. With `batch`, it asks for one more batch.
   * @defaultValue 32,768
   */
  readonly creditMessages: number;
  /**
   * The same limit in bytes. One message may exceed it, if it is larger than what is left.
   * @defaultValue 8,388,608
   */
  readonly creditBytes: number;
  /**
   * Maximum number of unsettled messages of one group. Set it if your loop keeps messages for a
   * long time. The broker's own limit of 1,024 always applies.
   * @defaultValue 0, only that limit
   */
  readonly groupMessagesMax: number;
  /**
   * How long settlements are collected before they are sent; 0: until the end of the event loop's
   * turn. `flush` sends them at once. Unless you set this, a step with emits waits only while
   * earlier emits have no answer.
   * @defaultValue 2
   */
  readonly linger: number;
  /**
   * How many settlements one stream may have without an answer. Further ones wait, merged to one
   * per group. At most 524,288, which is half of what a broker keeps.
   * @defaultValue 32,768
   */
  readonly unansweredRowsMax: number;
  /**
   * The consumer extends the leases of waiting messages as long as the application takes a message
   * or a batch at least this often. An application that takes none for longer counts as stuck, and
   * its groups go to other consumers.
   * @defaultValue 300,000
   */
  readonly takeWithin: number;
  /**
   * How often the consumer looks for new partitions and nodes while all streams work.
   * @defaultValue 5,000
   */
  readonly poll: number;
  /**
   * The consumer fails after this time without any stream; 0: it retries forever.
   * @defaultValue 0
   */
  readonly timeout: number;
}

/** @inline */
type ConsumerTime = 'linger' | 'takeWithin' | 'poll' | 'timeout';

/** What a consumer's streams go by. */
export interface StreamConfig extends ConsumerConfig {
  /** False if the application has chosen the linger, which then holds for steps with emits too. */
  hurriesEmits: boolean;
}

/** The defaults. */
export const DEFAULT_CONSUMER_CONFIG: ConsumerConfig = Object.freeze({
  creditMessages: 32_768,
  creditBytes: 8 * 1024 * 1024,
  groupMessagesMax: 0,
  linger: 2,
  unansweredRowsMax: 32_768,
  takeWithin: 300_000,
  poll: 5_000,
  timeout: 0,
});

const count = (least: number, most: number): Check<number | undefined> => optional(wholeNumber(least, most));
const time = (least: number): Check<number | undefined> => duration(count(least, TIMER_MILLISECONDS_MAX));

/** The range of each limit. */
const CONSUMER_CONFIG_CHECKS: Checks<Partial<ConsumerConfig>> = {
  creditMessages: count(1, CONSUME_CREDIT_MESSAGES_MAX),
  creditBytes: count(1, CONSUME_CREDIT_BYTES_MAX),
  groupMessagesMax: count(0, CONSUME_CREDIT_MESSAGES_MAX),
  linger: time(0),
  unansweredRowsMax: count(1, 524_288),
  takeWithin: time(1),
  poll: time(1),
  timeout: time(0),
};

/** What to consume, and limits that differ from `DEFAULT_CONSUMER_CONFIG`. */
export interface ConsumerOptions extends WithDurations<ConsumerConfig, ConsumerTime> {
  readonly topic: string;
  /** An existing subscription of the topic. */
  readonly subscription: string;
  /**
   * The consumer's name, for people: 1 to 128 of [A-Za-z0-9._-].
   * @defaultValue a random name
   */
  readonly name?: string | undefined;
  /**
   * Handlers get a {@link Step}. It must equal the subscription's `steps`.
   * @defaultValue false
   */
  readonly steps?: boolean | undefined;
}

/** Options of {@link Consumer.run}. */
export interface RunOptions {
  /**
   * How many handlers run at the same time, each for another group. At least 1.
   *
   * If several handlers block the event loop directly after each other, their times add up, and
   * leases can expire. To prevent this, lower `concurrency`, or raise the subscription's `lease`.
   * @defaultValue 16, or 1 with `batch`
   */
  readonly concurrency?: number | undefined;
  /**
   * Closes the consumer when it aborts.
   * @defaultValue none
   */
  readonly signal?: AbortSignal | undefined;
  /**
   * How long closing the consumer may take. Set it a little below the time that your platform gives
   * a process to end. Infinity: no limit.
   * @defaultValue 10,000
   */
  readonly close?: Duration | undefined;
  /**
   * A handler that runs this long causes the event `slow`, once. 0: never.
   * @defaultValue 60,000
   */
  readonly handlerWarning?: Duration | undefined;
  /**
   * A handler that runs this long fails with DEADLINE, and its message's signal aborts. The next
   * attempt does not wait for a handler that ignores the signal. The consumer checks the time every
   * 100 ms, and can't interrupt a handler that blocks the event loop. 0: no limit.
   * @defaultValue 0
   */
  readonly handlerTimeout?: Duration | undefined;
}

/** Options of {@link Consumer.run} for a handler that takes an array of messages. */
export interface TaskOptions extends RunOptions {
  /**
   * Maximum number of messages in one call of the handler, 1 to 1,024. Together they are smaller
   * than 4 MiB, unless there is only one. The consumer never waits to fill a task.
   *
   * Tasks are smaller after a consumer has crashed, and if very many groups are busy. On a slow
   * link, choose small tasks: a whole task from each node must arrive within the lease time.
   */
  readonly messagesPerTask: number;
  readonly batch?: undefined;
}

/** Options of {@link Consumer.run} for a handler that takes messages of many groups. */
export interface BatchOptions extends RunOptions {
  /**
   * Maximum number of messages in one call of the handler, 1 to 10,000. Together they are smaller
   * than 4 MiB, unless there is only one. The consumer never waits to fill a batch.
   */
  readonly batch: number;
  readonly messagesPerTask?: undefined;
}

/** Options of {@link Consumer.run} for a handler that takes one message. @inline */
export type MessageOptions = RunOptions & {
  readonly messagesPerTask?: undefined;
  readonly batch?: undefined;
};

/** {@link RunOptions} after their checks. */
export type CheckedRunOptions = InMilliseconds<RunOptions, 'close' | 'handlerWarning' | 'handlerTimeout'>;

type EitherOptions = CheckedRunOptions & {
  readonly messagesPerTask?: number | undefined;
  readonly batch?: number | undefined;
};

/** Options of {@link Consumer.close}. @inline */
export interface CloseOptions {
  readonly timeout?: Duration | undefined;
}

export const plainName: Check<string> = accepting(
  '1 to 128 of [A-Za-z0-9._-]',
  (value) => typeof value === 'string' && TOPIC_NAME.test(value),
);

type CheckedOptions = Omit<ConsumerOptions, ConsumerTime> & Partial<ConsumerConfig>;
type CheckedClose = InMilliseconds<CloseOptions, 'timeout'>;

export const CONSUMER_OPTIONS: Check<CheckedOptions> = fields<CheckedOptions>({
  ...CONSUMER_CONFIG_CHECKS,
  topic: plainName,
  subscription: plainName,
  name: optional(plainName),
  steps: optional(flag),
});

const EACH_RUN_OPTION = options<EitherOptions>({
  batch: count(1, BATCH_MESSAGES_MAX),
  messagesPerTask: count(1, TASK_MESSAGES_MAX),
  concurrency: optional(wholeNumber(1)),
  signal: optional(abortSignal),
  close: optional(duration(milliseconds())),
  handlerWarning: optional(duration(milliseconds())),
  handlerTimeout: optional(duration(milliseconds())),
});

export const RUN_OPTIONS: Check<EitherOptions> = (value, field) => {
  const checked = EACH_RUN_OPTION(value, field);
  if (checked.batch === undefined || checked.messagesPerTask === undefined) return checked;
  throw invalidArgument(
    'batch',
    'it is for many groups, and messagesPerTask is for one; give only one of them',
  );
};

export const CLOSE_OPTIONS: Check<CheckedClose> = options<CheckedClose>({
  timeout: optional(duration(milliseconds())),
});
