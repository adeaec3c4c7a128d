import { TASK_BYTES_MAX, TASK_MESSAGES_MAX } from '@seriatim/protocol';
import type { DeliveredMessage, DeliveredRun } from './delivery.ts';
import type { Lease } from './lease.ts';
import { settingStep } from './steps/earlier/listed-timers.ts';

/** The messages of one call of a handler: at least one. Only a batch has several leases. */
export type Task = [DeliveredMessage, ...DeliveredMessage[]];

/** Messages for later calls of a remote handler fill a task only up to this size. */
const AHEAD_BYTES_MAX: number = 64 * 1024;

/**
 * Moves waiting messages of `lease` from `runs` into a task that has its first message. A message
 * with an attempt above 1 stays alone; every suspect has such an attempt. So does the timer of a
 * step, because the message before it might cancel it. The task is for a number of `calls`, each
 * with `callMessages`.
 */
export function fillTask(
  task: Task,
  lease: Lease,
  runs: DeliveredRun[],
  callMessages: number,
  calls: number,
  now: number,
): void {
  const most = Math.min(callMessages * calls, TASK_MESSAGES_MAX);
  const { steps } = lease;
  if (task[0].attempt > 1 || (steps !== null && settingStep(task[0]) !== null)) return;
  let bytes = task[0].bytes + (steps?.stored.length ?? 0);
  for (let run = runs[0]; run?.lease === lease && task.length < most; run = runs[0]) {
    const message = run.peek();
    if (message === null || message.attempt > 1) return;
    if (steps !== null && (run.stored !== null || run.followsTimer || settingStep(message) !== null)) return;
    bytes += message.bytes;
    const bytesMax = task.length < callMessages ? TASK_BYTES_MAX : AHEAD_BYTES_MAX;
    if (bytes > bytesMax || run.take(now) === null) return;
    task.push(message);
    if (run.left === 0) runs.shift();
  }
}
