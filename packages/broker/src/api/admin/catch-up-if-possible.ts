import { RefusalError } from '@seriatim/protocol';
import type { ApiContext } from '../context.ts';

/** Long enough for an election, and for a node to notice that it is unfit. */
const WAIT_MILLISECONDS_MAX = 2_000;

/**
 * Brings the meta state up to date, for a call that must also work without a quorum. A node that
 * is cut off can't tell whether a majority exists, so it goes on with what it knows. Resolves
 * with the refusal in that case, and otherwise with null.
 */
export async function catchUpIfPossible(
  { catchUp, clock }: Pick<ApiContext, 'catchUp' | 'clock'>,
  deadline: number,
): Promise<RefusalError | null> {
  const now = clock.now();
  try {
    await catchUp(now + Math.min(WAIT_MILLISECONDS_MAX, (deadline - now) / 2));
    return null;
  } catch (error) {
    if (error instanceof RefusalError) return error;
    throw error;
  }
}
