import { type TimeSlices, timeSlices, type WalkKind } from '../../../runtime/time-slices.ts';
import type { LeaderContext } from './leader-context.ts';
import type { Term } from './term.ts';

/** The node's {@link TimeSlices} for a leader. A rest ends with the term, and the walk with it. */
export class Walk {
  readonly #slices: TimeSlices;
  readonly #term: Term;

  constructor({ clock, term }: Pick<LeaderContext, 'clock' | 'term'>, kind: WalkKind = 'lists') {
    this.#slices = timeSlices(clock, kind);
    this.#term = term;
  }

  get isPaced(): boolean {
    return this.#slices.isPaced;
  }

  get over(): boolean {
    return this.#slices.over;
  }

  charge(milliseconds: number): void {
    this.#slices.charge(milliseconds);
  }

  /** Counts the time until now as work, also if the walk does not ask for {@link over} again. */
  endStep(): void {
    this.#slices.charge(0);
  }

  next(): Promise<void> {
    return this.#term.wait(this.#slices.next());
  }

  each(count: () => number, take: (row: number) => void): Promise<void> {
    return this.#slices.each(count, take, () => this.next());
  }
}
