import { NACK_DELAY_MILLISECONDS_MAX } from '@seriatim/protocol';
import {
  accepting,
  type Duration,
  fields,
  flag,
  fromDuration,
  invalidArgument,
  optional,
} from './arguments.ts';
import { isError, reasonOf } from './reason.ts';

/** All copies of this package share the symbol, but each has its own class. */
const BRAND = Symbol.for('seriatim.Postpone');

/** How a message is postponed. */
export interface PostponeOptions {
  /**
   * The message keeps its failures, so it still reaches `maxDeliveries` or `retryFor`. With
   * `false`, its next attempt is the first one again.
   * @defaultValue true
   */
  readonly keepFailures?: boolean | undefined;
  /**
   * With `messagesPerTask`: all messages of the task wait for the delay, and can then come in one
   * task, with newer ones. A message that has failures still comes alone. With `false`, the
   * messages of a step come again at once, one by one, so that the first ones can succeed.
   * @defaultValue true
   */
  readonly whole?: boolean | undefined;
}

/**
 * A handler throws or returns this to get its message again later, as with
 * {@link ConsumedMessage.postpone}. In a task, it applies to the first message that is not
 * acknowledged. It counts no failure, and its delay does not count for `retryFor`.
 *
 * You can postpone a message as often as you like. If the nodes restart, it might wait longer than
 * its delay. Retention keeps the messages of a postponed group, as it does for a parked one.
 * Postponed messages also trigger the alert for messages that wait too long.
 */
export class Postpone extends Error {
  /** How long the group waits: the delay rounded up, or 1 second for a delay of 0 or less. */
  declare readonly delayMilliseconds: number;
  /** See {@link PostponeOptions.keepFailures}. */
  readonly keepFailures: boolean;
  /** See {@link PostponeOptions.whole}. */
  readonly whole: boolean;

  /** `delay` is a time up to 24 hours, and `reason` is for people. Throws INVALID_ARGUMENT. */
  constructor(
    delay: Duration,
    reason: unknown = '',
    options: { readonly cause?: unknown } & PostponeOptions = {},
  ) {
    super(reasonOf(reason), options);
    this.name = 'Postpone';
    Object.defineProperty(this, 'delayMilliseconds', { value: postponeDelay(delay), enumerable: true });
    const { keepFailures, whole } = readPostponeOptions(reason, options);
    this.keepFailures = keepFailures;
    this.whole = whole;
    Object.defineProperty(this, BRAND, { value: true });
  }
}

export const isPostpone = (error: unknown): error is Postpone => isError(error) && BRAND in error;

const OPTIONS = { keepFailures: optional(flag), whole: optional(flag) };
const checkOptions = optional(
  fields<PostponeOptions & { readonly cause?: unknown }>({ ...OPTIONS, cause: (value) => value }),
);

/** Gives the options with their defaults. `reason` is here because it could hide an option. */
export function readPostponeOptions(
  reason: unknown,
  options: PostponeOptions | undefined,
): Record<keyof PostponeOptions, boolean> {
  for (const name of Object.keys(OPTIONS)) {
    if (hasOption(reason, name))
      throw invalidArgument(name, `it is in the place of the reason; pass (delay, reason, { ${name} })`);
  }
  const { keepFailures = true, whole = true } = checkOptions(options, 'options') ?? {};
  return { keepFailures, whole };
}

function hasOption(reason: unknown, name: string): boolean {
  try {
    return typeof reason === 'object' && reason !== null && name in reason && !isError(reason);
  } catch {
    // Any value is a valid reason, even a revoked proxy.
    return false;
  }
}

/** Replaces a delay that is over. A missing `Retry-After` gives 0, and must not cause a flood. */
const OVER_MILLISECONDS = 1_000;
const checkDelay = accepting<number>(
  'a time to postpone by, at most 24 hours',
  (value) => typeof value === 'number' && Number.isFinite(value) && value <= NACK_DELAY_MILLISECONDS_MAX,
);

/** Returns whole milliseconds, from 1. A computed delay may be a fraction, or already over. */
export function postponeDelay(delay: unknown): number {
  const milliseconds = checkDelay(fromDuration(delay, 'delay'), 'delay');
  return milliseconds > 0 ? Math.ceil(milliseconds) : OVER_MILLISECONDS;
}
