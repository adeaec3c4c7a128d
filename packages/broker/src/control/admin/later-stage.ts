import { ERRORS, RefusalError } from '@seriatim/protocol';

/**
 * Awaits a step of a call whose earlier steps have taken effect. If the step gives up, the call is
 * partly applied, so its outcome is unknown.
 */
export function laterStep<T>(step: Promise<T>): Promise<T> {
  return step.catch((error: unknown) => {
    if (!(error instanceof RefusalError) || !ERRORS[error.code].retryable) throw error;
    throw new RefusalError(error.code, error.message, { outcome: 'unknown', cause: error });
  });
}
