import { status } from '@grpc/grpc-js';
import { ERRORS, RefusalError } from '@seriatim/protocol';
import { pauseUnless } from '../runtime/deadline.ts';
import type { HttpExchange } from './http-routes.ts';

/** For so long after a request has arrived, the node begins further attempts. */
export const RETRY_WINDOW_MILLISECONDS = 10_000;
const PAUSE_MILLISECONDS_MIN = 25;
export const PAUSE_MILLISECONDS_MAX = 400;

/** True for trouble that an election or the end of a move can clear. */
export const isPassing = (error: unknown): error is RefusalError =>
  error instanceof RefusalError && ERRORS[error.code].status === status.UNAVAILABLE;

/**
 * Repeats `attempt` during passing trouble, because a plain HTTP client has no retry loop. After
 * an unknown outcome, it repeats only what `isRepeatable`. The refusal that it rejects with says
 * *not applied* only if that is true of all attempts.
 */
export async function withRetries<Answer>(
  { clock, signal }: Pick<HttpExchange, 'clock' | 'signal'>,
  { isRepeatable, milliseconds }: { readonly isRepeatable: boolean; readonly milliseconds: number },
  attempt: () => Promise<Answer>,
): Promise<Answer> {
  const end = clock.now() + Math.min(milliseconds, RETRY_WINDOW_MILLISECONDS);
  let mayBeApplied = false;
  for (let wait = PAUSE_MILLISECONDS_MIN; ; wait = Math.min(2 * wait, PAUSE_MILLISECONDS_MAX)) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof RefusalError)) throw error;
      mayBeApplied ||= error.outcome === 'unknown';
      const mayRepeat = isPassing(error) && (isRepeatable || !mayBeApplied) && clock.now() + wait < end;
      if (mayRepeat) await pauseUnless(clock, wait, signal);
      if (mayRepeat && !signal.aborted) continue;
      if (!mayBeApplied) throw error;
      const { code, message, reached, firstReceipt } = error;
      throw new RefusalError(code, message, { outcome: 'unknown', reached, firstReceipt });
    }
  }
}
