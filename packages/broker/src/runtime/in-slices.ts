import type { Clock } from '@seriatim/multiraft';
import { pause } from './deadline.ts';

/** Time of a slice, and of the pause after it. */
const SLICE_MILLISECONDS = 1;
/** Steps between two looks at the clock. A step takes some microseconds. */
const STEPS_AT_ONCE = 32;

/**
 * Runs a node's regular walk over all topics or shards to its end. A short walk ends before this
 * function returns. Data that a step has read may be out of date in the next one.
 */
export async function inSlices<T>(
  clock: Pick<Clock, 'after' | 'now'>,
  steps: Generator<void, T>,
): Promise<T> {
  let sliceEnd = clock.now() + SLICE_MILLISECONDS;
  for (let count = 1; ; count++) {
    const step = steps.next();
    if (step.done === true) return step.value;
    if (count % STEPS_AT_ONCE !== 0 || clock.now() < sliceEnd) continue;
    await pause(clock, SLICE_MILLISECONDS);
    sliceEnd = clock.now() + SLICE_MILLISECONDS;
  }
}
