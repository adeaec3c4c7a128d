import { NACK_DELAY_MILLISECONDS_MAX } from '@seriatim/protocol';
import { accepting, type Duration, fields, flag, fromDuration, orIgnored, warnIgnored } from './arguments.ts';
import { isError, reasonOf } from './reason.ts';

/** All copies of this package share the symbol, but each has its own class. */
const BRAND = Symbol.for('seriatim.Postpone');

/** How a message is postponed. */
export interface PostponeOptions {
  /**
   * The message keeps its failures, so it still reaches `maxDeliveries` or `retryFor`. Set it if
   * the handler has not tried the work, as behind a rate limit or an open circuit breaker.
   *
   * A node of a release before feature level 10 postpones without this option. The consumer then
   * emits one process warning with the code SERIATIM_FAILURES_NOT_KEPT.
   * @defaultValue false
   */
  readonly keepFailures?: boolean | undefined;
  /**
   * With steps and `messagesPerTask`: all messages of the task wait for the delay, and can then
   * come in one task, with newer ones. A message that keeps failures still comes alone. Below
   * feature level 10, the task's messages come one by one if the leader changes during the delay.
   *
   * A node of a release before feature level 10 keeps the delay, but might then deliver one by one.
   * The consumer emits one process warning with the code SERIATIM_TASK_NOT_WHOLE.
   * @defaultValue false
   */
  readonly whole?: boolean | undefined;
}

/**
 * A handler throws this to get its message again later, as with {@link ConsumedMessage.postpone}.
 * In a task, it applies to the first message that is not acknowledged. With steps, the task's
 * messages then come one by one, unless you set `whole`. It ends a run of failures, unless you set
 * `keepFailures`. Below feature level 8, it acts as `nack` with this delay.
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

  /** Throws INVALID_ARGUMENT unless `delay` is a time up to 24 hours. `reason` is for people. */
  constructor(
    delay: Duration,
    reason: unknown = '',
    options: { readonly cause?: unknown } & PostponeOptions = {},
  ) {
    super(reasonOf(reason), options);
    this.name = 'Postpone';
    Object.defineProperty(this, 'delayMilliseconds', { value: postponeDelay(delay), enumerable: true });
    const { keepFailures = false, whole = false } = readPostponeOptions(reason, options);
    this.keepFailures = keepFailures;
    this.whole = whole;
    Object.defineProperty(this, BRAND, { value: true });
  }
}

export const isPostpone = (error: unknown): error is Postpone => isError(error) && BRAND in error;

const OPTIONS = { keepFailures: orIgnored(flag), whole: orIgnored(flag) };
const checkOptions = orIgnored(fields<PostponeOptions>(OPTIONS, ['cause']));

/** A wrong or misplaced option only causes a warning, because an error would count as a failure. */
export function readPostponeOptions(reason: unknown, options: PostponeOptions | undefined): PostponeOptions {
  for (const name of Object.keys(OPTIONS)) {
    if (hasOption(reason, name))
      warnIgnored(name, 'it is in the place of the reason', `; pass (delay, reason, { ${name} })`);
  }
  return checkOptions(options, 'options of postpone') ?? {};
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
