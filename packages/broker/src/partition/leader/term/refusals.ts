import { RefusalError } from '@seriatim/protocol';

/** Refuses a call that only the partition's leader can answer. */
export function notLeading(): RefusalError {
  return new RefusalError('NOT_LEADER', 'this replica does not lead the partition; ask its leader');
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
