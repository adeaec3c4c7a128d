/** The options of a consumer and of its methods, and their checks. */
import { TOPIC_NAME } from '@seriatim/protocol';
import {
  abortSignal,
  accepting,
  type Check,
  fields,
  milliseconds,
  optional,
  options,
  wholeNumber,
} from '../contracts/arguments.ts';
import { CONSUMER_CONFIG_CHECKS, type ConsumerConfig } from './consumer-config.ts';

/** What to consume, and limits that differ from `DEFAULT_CONSUMER_CONFIG`. */
export interface ConsumerOptions extends Partial<ConsumerConfig> {
  readonly topic: string;
  /** An existing subscription of the topic. */
  readonly subscription: string;
  /** The consumer's name, for people: 1 to 128 of [A-Za-z0-9._-]. Default: a random name. */
  readonly name?: string | undefined;
}

/** Options of {@link Consumer.run}. */
export interface RunOptions {
  /** How many handlers run at the same time, each for another group. At least 1. Default: 16. */
  readonly concurrency?: number | undefined;
  /** Closes the consumer when it aborts. Default: none. */
  readonly signal?: AbortSignal | undefined;
  /**
   * How long closing the consumer may take, in milliseconds. Set it a little below the time that
   * your platform gives a process to end. Infinity: no limit. Default: 10,000.
   */
  readonly closeMilliseconds?: number | undefined;
  /** A handler that runs this long causes the event `slow`, once. 0: never. Default: 60,000. */
  readonly handlerWarningMilliseconds?: number | undefined;
  /**
   * A handler that runs this long fails with DEADLINE, and its message's signal aborts. The next
   * attempt does not wait for a handler that ignores the signal. The consumer checks the time every
   * 100 ms, and can't interrupt a handler that blocks the event loop. 0: no limit. Default: 0.
   */
  readonly handlerTimeoutMilliseconds?: number | undefined;
}

/** Options of {@link Consumer.close}. */
export interface CloseOptions {
  readonly timeoutMilliseconds?: number | undefined;
}

const name = accepting<string>(
  '1 to 128 of [A-Za-z0-9._-]',
  (value) => typeof value === 'string' && TOPIC_NAME.test(value),
);

export const CONSUMER_OPTIONS: Check<ConsumerOptions> = fields<ConsumerOptions>({
  ...CONSUMER_CONFIG_CHECKS,
  topic: name,
  subscription: name,
  name: optional(name),
});

export const RUN_OPTIONS: Check<RunOptions> = options<RunOptions>({
  concurrency: optional(wholeNumber(1)),
  signal: optional(abortSignal),
  closeMilliseconds: optional(milliseconds()),
  handlerWarningMilliseconds: optional(milliseconds()),
  handlerTimeoutMilliseconds: optional(milliseconds()),
});

export const CLOSE_OPTIONS: Check<CloseOptions> = options<CloseOptions>({
  timeoutMilliseconds: optional(milliseconds()),
});
