import { Buffer } from 'node:buffer';
import { type Step, TIMER_KEEPING_BROKER, TIMER_KEEPING_IN_ORDER } from '@seriatim/protocol';

export const NO_STATE: Buffer = Buffer.alloc(0);

/** A step whose handler has returned. It has an ACK row of its own. */
export interface FinishedStep extends Step {
  readonly lastSequence: number;
  readonly attempt: number;
  /** At least its size in a request. */
  readonly bytes: number;
  /**
   * The earliest due time of the timers that it has set, even of those that it has cancelled. Here
   * `after` counts from its first message.
   */
  readonly firstDue: number;
}

/** What a lease keeps in a subscription with steps. */
export class LeaseSteps {
  /** The encoded StoredState that the next step begins with. */
  stored: Uint8Array = NO_STATE;
  /** The TimerKeeping of the newest delivery. */
  timerKeeping: number = TIMER_KEEPING_BROKER;
  /** True if the node of the newest delivery takes the mark of a refusal. */
  canRefuse = false;
  #firstDue = Number.POSITIVE_INFINITY;
  readonly #finished: FinishedStep[] = [];

  add(step: FinishedStep): void {
    const { effects } = step;
    if (effects !== null && (effects.clearsState || effects.state.length > 0)) this.stored = effects.state;
    this.#firstDue = Math.min(this.#firstDue, step.firstDue);
    this.#finished.push(step);
  }

  /** Starts from what the broker has sent. The broker knew all earlier steps of the lease then. */
  begin(stored: Uint8Array): void {
    this.stored = stored;
    this.#firstDue = Number.POSITIVE_INFINITY;
  }

  /** True if a timer, which the broker did not know at the delivery, may come before a message. */
  isTimerBefore(timestamp: number, firstDue: number = this.#firstDue): boolean {
    return firstDue <= timestamp && this.timerKeeping === TIMER_KEEPING_IN_ORDER;
  }

  /** Forgets the steps up to `ackedTo`, and gives the others in order. */
  unanswered(ackedTo: number): readonly FinishedStep[] {
    while ((this.#finished[0]?.lastSequence ?? ackedTo + 1) <= ackedTo) this.#finished.shift();
    return this.#finished;
  }
}
