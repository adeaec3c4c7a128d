import { RefusalError } from '@seriatim/protocol';
import { ScopeEnded } from '../../../runtime/tasks/scope.ts';

/** Refuses a call that only the partition's leader can answer. */
export function notLeading(): RefusalError {
  return new RefusalError('NOT_LEADER', 'this replica does not lead the partition; ask its leader');
}

/**
 * Turns the end of the term into NOT_LEADER, for a caller outside it. That says "not applied", so
 * after its proposal `work` must wait only for the outcome.
 */
export function forCaller<Result>(work: Promise<Result>): Promise<Result> {
  return work.catch((error: unknown) => {
    throw error instanceof ScopeEnded ? notLeading() : error;
  });
}

/** For `catch` after a read: gives `fallback` for any failure, but passes the term's end on. */
export function orElse<Fallback>(fallback: Fallback): (error: unknown) => Fallback {
  return (error) => {
    if (error instanceof ScopeEnded) throw error;
    return fallback;
  };
}

/** For `catch`: returns a refusal, and throws any other error again. */
export function asRefusal(error: unknown): RefusalError {
  if (error instanceof RefusalError) return error;
  throw error;
}

/** Resolves with the result of `work`, or with `fallback` if the work is refused. */
export async function unlessRefused<Result, Fallback>(
  work: () => Promise<Result>,
  fallback: Fallback,
): Promise<Result | Fallback> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof RefusalError) return fallback;
    throw error;
  }
}

/** Resolves with false if `work` is refused. */
export function succeeds(work: Promise<unknown>): Promise<boolean> {
  return work.then(
    () => true,
    (error: unknown) => {
      if (error instanceof RefusalError) return false;
      throw error;
    },
  );
}
