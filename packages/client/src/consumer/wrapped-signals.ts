/** Finds a {@link RejectMessage} or a {@link Postpone} inside the errors that wrap it. */
import { isPostpone, Postpone } from '../contracts/postpone.ts';
import { isError, reasonOf } from '../contracts/reason.ts';
import { RejectMessage } from '../contracts/reject-message.ts';

type Signal = RejectMessage | Postpone;

/** The search looks at this many errors at most, because causes can form a circle. */
const ERRORS_MAX = 1_024;

/** Gives the signal that `error` wraps, with the text of `error`. Without one, gives `error`. */
export function unwrapped(error: unknown): unknown {
  const signal = signalIn(error);
  if (signal === undefined || signal === error) return error;
  if (!isPostpone(signal)) return new RejectMessage(reasonOf(error), { cause: error });
  const { delayMilliseconds, keepFailures, whole } = signal;
  return new Postpone(delayMilliseconds, error, { cause: error, keepFailures, whole });
}

/**
 * The outermost signal counts. An AggregateError is a signal only if all its errors are: another
 * error among them must count as a failure. A rejection then wins, or else the longest delay. An
 * option holds if any of the postponements has it.
 */
export function signalIn(thrown: unknown): Signal | undefined {
  let left = ERRORS_MAX;
  const search = (error: unknown): Signal | undefined => {
    if (!isError(error) || left-- <= 0) return undefined;
    if (isPostpone(error) || error instanceof RejectMessage) return error;
    if (!(error instanceof AggregateError) || error.errors.length === 0) return search(error.cause);
    const signals = error.errors.map(search);
    return signals.every((one) => one !== undefined) ? signals.reduce(stronger) : undefined;
  };
  try {
    return search(thrown);
  } catch {
    // A getter of the error has thrown.
    return undefined;
  }
}

function stronger(one: Signal, other: Signal): Signal {
  if (!isPostpone(one)) return one;
  if (!isPostpone(other)) return other;
  const longer = other.delayMilliseconds <= one.delayMilliseconds ? one : other;
  const keepFailures = one.keepFailures || other.keepFailures;
  const whole = one.whole || other.whole;
  if (keepFailures === longer.keepFailures && whole === longer.whole) return longer;
  return new Postpone(longer.delayMilliseconds, longer, { keepFailures, whole });
}
