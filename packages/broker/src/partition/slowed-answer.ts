import type { Clock } from '@seriatim/multiraft';
import type { AppendAnswer, AppendBatch } from '../contracts/cluster.ts';
import { pause } from '../runtime/deadline.ts';

const RUNS_PER_MILLISECOND = 5;
const DELAY_MILLISECONDS_MAX = 250;

/**
 * Slows down the sender of a batch, whose runs may each take memory. It delays only the answer, so
 * nothing changes its order. A batch of a few runs does not wait.
 */
export async function slowedAnswer(
  clock: Clock,
  { runs }: AppendBatch,
  appended: Promise<AppendAnswer>,
  deadline: number,
): Promise<AppendAnswer> {
  const answer = await appended;
  const delay = Math.min(runs / RUNS_PER_MILLISECOND, DELAY_MILLISECONDS_MAX, (deadline - clock.now()) / 4);
  if (delay >= 1) await pause(clock, Math.floor(delay));
  return answer;
}
