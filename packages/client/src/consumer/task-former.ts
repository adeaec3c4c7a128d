import type { DeliveredMessage, DeliveredRun } from './delivery.ts';
import type { SuspectGate } from './suspect-gate.ts';

/** Maximum number of messages in a task. A broker gives no more of one group at a time. */
export const TASK_MESSAGES_MAX = 1_024;
/**
 * Maximum bytes of the messages in a task, unless it has only one. It leaves room for the other
 * fields of a `Task` in 4 MiB, which is what gRPC libraries accept by default.
 */
export const TASK_BYTES_MAX: number = 4 * 1024 * 1024 - 64 * 1024;
/** How many groups with a recent suspect are remembered. Beyond it, the oldest is forgotten. */
const SUSPECTED_GROUPS_MAX = 4_096;

/** The messages of one call of a handler: at least one, of one lease, in order. */
export type Task = [DeliveredMessage, ...DeliveredMessage[]];

/**
 * Decides which messages of a group go into one task.
 *
 * After a crash, the broker suspects only the first message of a task, but any of them may be the
 * cause. So the messages after a suspect come one by one, for the length of a task. The next crash
 * then makes the right message a suspect.
 */
export class TaskFormer {
  readonly #messagesMax: number;
  readonly #suspects: Pick<SuspectGate, 'triesAlone'>;
  /** How many more messages of a group come one by one, by the key of its leases. */
  readonly #suspected = new Map<string, number>();

  constructor(messagesMax: number, suspects: Pick<SuspectGate, 'triesAlone'>) {
    this.#messagesMax = messagesMax;
    this.#suspects = suspects;
  }

  /** A suspect of the group has arrived. */
  suspect(key: string): void {
    if (this.#messagesMax === 1) return;
    this.#suspected.set(key, this.#messagesMax);
    const [oldest = ''] = this.#suspected.keys();
    if (this.#suspected.size > SUSPECTED_GROUPS_MAX) this.#suspected.delete(oldest);
  }

  /**
   * True if the group's messages come one by one now. That holds for all groups while a suspect is
   * tried alone: each crash counts against that suspect, so it must also reveal the real cause.
   */
  isCareful(key: string): boolean {
    return this.#messagesMax > 1 && (this.#suspects.triesAlone || this.#suspected.has(key));
  }

  /** Forms a task of `first`, which was taken from `from`, and the next messages of `runs`. */
  form(first: DeliveredMessage, from: DeliveredRun, runs: DeliveredRun[], now: number): Task {
    const task: Task = [first];
    if (this.#messagesMax === 1) return task;
    const { lease } = from;
    const alone = first.attempt > 1 || this.isCareful(lease.key);
    const left = this.#suspected.get(lease.key) ?? 0;
    if (left > 1) this.#suspected.set(lease.key, left - 1);
    else this.#suspected.delete(lease.key);
    if (alone) return task;
    for (let bytes = first.bytes; task.length < this.#messagesMax; ) {
      const run = runs[0];
      const message = run?.lease === lease ? run.peek() : null;
      if (run === undefined || message === null || message.attempt > 1) break;
      bytes += message.bytes;
      if (bytes > TASK_BYTES_MAX || run.take(now) === null) break;
      task.push(message);
      if (run.left === 0) runs.shift();
    }
    return task;
  }
}
