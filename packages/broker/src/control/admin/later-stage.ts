import { ERRORS, RefusalError } from '@seriatim/protocol';

/**
 * Awaits a stage of a call whose earlier stages have taken effect. If the stage gives up, the call
 * is partly applied, so its outcome is unknown.
 */
export function laterStage<T>(stage: Promise<T>): Promise<T> {
  return stage.catch((error: unknown) => {
    if (!(error instanceof RefusalError) || !ERRORS[error.code].retryable) throw error;
    throw new RefusalError(error.code, error.message, { outcome: 'unknown', cause: error });
  });
}
