import type { ReadShare } from '../../../src/runtime/read-allowance.ts';

/** An allowance without the smallest share, which the few messages of a model never exceed. */
export class ModelAllowance {
  readonly #shrinks = new Set<() => void>();
  #bytesMax = Number.POSITIVE_INFINITY;

  open(shrink: () => void): ReadShare {
    this.#shrinks.add(shrink);
    return { bytesMax: () => this.#bytesMax, hold: () => {}, close: () => void this.#shrinks.delete(shrink) };
  }

  /** Makes all holders drop what they can. */
  takeAway(): void {
    this.#bytesMax = 0;
    for (const shrink of this.#shrinks) shrink();
    this.#bytesMax = Number.POSITIVE_INFINITY;
  }
}
