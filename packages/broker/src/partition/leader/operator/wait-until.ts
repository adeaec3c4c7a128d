import type { LeaderContext } from '../term/leader-context.ts';
import { notLeading } from '../term/refusals.ts';

const LOOK_MILLISECONDS = 5;

/**
 * Waits until `isDone` is true, but at most `milliseconds`. Rejects with NOT_LEADER if the term
 * ends first.
 */
export async function waitUntil(
  { clock, term }: Pick<LeaderContext, 'clock' | 'term'>,
  milliseconds: number,
  isDone: () => boolean,
): Promise<void> {
  const end = clock.now() + milliseconds;
  while (!term.ended && !isDone() && clock.now() < end) {
    await new Promise<void>((resolve) => {
      const stopListening = term.onEnd(resolve);
      term.after(LOOK_MILLISECONDS, () => {
        stopListening();
        resolve();
      });
    });
  }
  if (term.ended) throw notLeading();
}
