/** Sums over partitions, of which some might not have answered. */
import { count } from '@seriatim/protocol/words';

export const UNKNOWN = 'unknown';

/** The cell for a sum. A sum that is not complete is a lower bound, and says nothing if it is 0. */
export function sumCell(sum: number, isComplete: boolean): number | string {
  if (isComplete) return sum;
  return sum === 0 ? UNKNOWN : `at least ${sum.toLocaleString('en')}`;
}

/** A sum in a sentence: `3 groups`, `at least 3 groups`, `an unknown number of groups`. */
export function sumText(sum: number, noun: string, isComplete: boolean): string {
  if (isComplete) return count(sum, noun);
  return sum === 0 ? `an unknown number of ${noun}s` : `at least ${count(sum, noun)}`;
}
