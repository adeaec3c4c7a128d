import { Buffer } from 'node:buffer';
import type { Step } from '@seriatim/protocol';

export const NO_STATE: Buffer = Buffer.alloc(0);

/** A step whose handler has returned. It has an ACK row of its own. */
export interface FinishedStep extends Step {
  readonly lastSequence: number;
  readonly attempt: number;
  /** At least its size in a request. */
  readonly bytes: number;
}

/** What a lease keeps in a subscription with steps. */
export class LeaseSteps {
  /** The encoded StoredState that the next step begins with. */
  stored: Uint8Array = NO_STATE;
  readonly #finished: FinishedStep[] = [];

  add(step: FinishedStep): void {
    const { effects } = step;
    if (effects !== null && (effects.clearsState || effects.state.length > 0)) this.stored = effects.state;
    this.#finished.push(step);
  }

  /** Forgets the steps up to `ackedTo`, and gives the others in order. */
  unanswered(ackedTo: number): readonly FinishedStep[] {
    while ((this.#finished[0]?.lastSequence ?? ackedTo + 1) <= ackedTo) this.#finished.shift();
    return this.#finished;
  }
}
