import type { LeaderContext } from '../term/leader-context.ts';

const LOOK_MILLISECONDS = 5;

/** Waits until `isDone` is true, but at most `milliseconds`. */
export async function waitUntil(
  { clock, term }: Pick<LeaderContext, 'clock' | 'term'>,
  milliseconds: number,
  isDone: () => boolean,
): Promise<void> {
  const end = clock.now() + milliseconds;
  while (!isDone() && clock.now() < end) await term.pause(LOOK_MILLISECONDS);
}
