import { type SeriatimError, toSeriatimError } from '../contracts/error.ts';
import { emitWarning } from '../contracts/standard-error.ts';

/** Each visitor fails again and again while the cause lasts. */
const WARNING_PAUSE_MILLISECONDS = 60_000;

/** When the last warning for each source and error code was given. */
const warnedAt = new Map<string, number>();

/** Makes a function that passes errors to `onError`, or else warns. It never rejects. */
export function errorReporter(
  source: string,
  onError: (error: SeriatimError) => unknown = (error) => warn(source, error),
): (error: SeriatimError) => Promise<void> {
  return async (error) => {
    try {
      await onError(error);
    } catch (failure) {
      warn(source, failure);
    }
  };
}

function warn(source: string, error: unknown): void {
  const { code, message } = toSeriatimError(error);
  const subject = `${source}: ${code}`;
  const now = performance.now();
  if (now - (warnedAt.get(subject) ?? Number.NEGATIVE_INFINITY) < WARNING_PAUSE_MILLISECONDS) return;
  warnedAt.set(subject, now);
  emitWarning(`${subject}: ${message}`, 'SeriatimWarning');
}
