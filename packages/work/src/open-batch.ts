import { Postpone, RejectMessage } from '@seriatim/client';
import type { DeliveredMessage } from '@seriatim/client/internal';
import {
  TASK_OUTCOME_DONE,
  TASK_OUTCOME_FAILED,
  TASK_OUTCOME_NOT_STARTED,
  TASK_OUTCOME_POSTPONED,
  type TaskResult,
} from '@seriatim/protocol';
import { applyEffects } from './task-effects.ts';

/** A batch that a worker has. Its result becomes what the consumer's handler returns. */
export class OpenBatch {
  /** Null: the batch is done, unless it is lost or given back. */
  error: Error | null = null;
  readonly #messages: readonly DeliveredMessage[];
  readonly #first: DeliveredMessage;

  constructor(messages: readonly DeliveredMessage[]) {
    this.#messages = messages;
    this.#first = messages[0] as DeliveredMessage;
  }

  get isLost(): boolean {
    return this.#first.signal.aborted;
  }

  settle({ outcome, reason, postponeMs, keepsFailures, effects }: TaskResult): void {
    if (this.isLost) return;
    if (outcome === TASK_OUTCOME_DONE) {
      const problem = effects === null ? null : applyEffects(effects, null);
      if (problem !== null) this.error = new Error(`the task's effects are invalid: ${problem}`);
    } else if (outcome === TASK_OUTCOME_NOT_STARTED) for (const message of this.#messages) message.giveBack();
    else if (outcome === TASK_OUTCOME_FAILED) this.error = new Error(reason);
    else if (outcome === TASK_OUTCOME_POSTPONED)
      this.error = new Postpone(postponeMs, reason, { keepFailures: keepsFailures });
    else this.error = new RejectMessage(reason);
  }

  /** Its halves come when the worker has answered. */
  expire(reason: string): void {
    if (this.#messages.length === 1) this.#first.nack({ reason });
    this.error ??= new Error(reason);
    this.#first.interrupt(this.error);
  }
}
