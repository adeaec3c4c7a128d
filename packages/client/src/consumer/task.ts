import { TASK_BYTES_MAX } from '@seriatim/protocol';
import type { DeliveredMessage, DeliveredRun } from './delivery.ts';
import type { Lease } from './lease.ts';
import { settingStep } from './steps/step-message.ts';

/** The messages of one call of a handler: at least one, of one lease, in order. */
export type Task = [DeliveredMessage, ...DeliveredMessage[]];

/**
 * Moves waiting messages of `lease` from `runs` into a task that has its first message. A message
 * with an attempt above 1 stays alone; every suspect has such an attempt. So does the timer of a
 * step, because the message before it might cancel it.
 */
export function fillTask(task: Task, lease: Lease, runs: DeliveredRun[], most: number, now: number): void {
  const { steps } = lease;
  if (task[0].attempt > 1 || (steps !== null && settingStep(task[0]) !== null)) return;
  let bytes = task[0].bytes + (steps?.stored.length ?? 0);
  for (let run = runs[0]; run?.lease === lease && task.length < most; run = runs[0]) {
    const message = run.peek();
    if (message === null || message.attempt > 1) return;
    if (steps !== null && (run.stored !== null || run.followsTimer || settingStep(message) !== null)) return;
    bytes += message.bytes;
    if (bytes > TASK_BYTES_MAX || run.take(now) === null) return;
    task.push(message);
    if (run.left === 0) runs.shift();
  }
}
