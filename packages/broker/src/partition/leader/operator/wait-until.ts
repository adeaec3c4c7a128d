import { RefusalError } from '@seriatim/protocol';
import type { UncommittedProgress } from '../dispatch/uncommitted-progress.ts';
import type { LeaderContext } from '../term/leader-context.ts';

const LOOK_MILLISECONDS = 5;
const COMMIT_MILLISECONDS_MAX = 1_000;

/** Waits until `isDone` is true, but at most `milliseconds`. */
export async function waitUntil(
  { clock, term }: Pick<LeaderContext, 'clock' | 'term'>,
  milliseconds: number,
  isDone: () => boolean,
): Promise<void> {
  const end = clock.now() + milliseconds;
  while (!isDone() && clock.now() < end) await term.pause(LOOK_MILLISECONDS);
}

/** Waits until the settlements so far are durable. Rejects with NOT_READY if that takes long. */
export async function untilCommitted(
  context: Pick<LeaderContext, 'clock' | 'term'>,
  progress: UncommittedProgress,
): Promise<void> {
  let isCommitted = false;
  const answered = (): void => {
    isCommitted = true;
  };
  progress.answerLater({ lastNumber: 0, handledCount: 0, answered });
  await waitUntil(context, COMMIT_MILLISECONDS_MAX, () => isCommitted);
  if (!isCommitted)
    throw new RefusalError('NOT_READY', "the group's last steps are not stored yet; try again");
}
