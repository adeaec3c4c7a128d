import { invariant } from './invariant.ts';
import { higher, lower, shift, ZERO_INDEX } from './position.ts';
import type { Index, Term } from './types.ts';

interface Run {
  readonly first: Index;
  readonly term: Term;
}

/**
 * The term of every index from `lowest` to the last one, stored as runs of equal terms. There are
 * only as many runs as there were leaders. So terms stay known after their entries left memory, and
 * the search for a conflict goes by term and not by entry.
 */
export class TermRuns {
  /** Ascending by `first`; the first run begins at `lowest`. Never empty. */
  #runs: Run[];

  constructor(lowest: Index, term: Term) {
    this.#runs = [{ first: lowest, term }];
  }

  /** Lowest index whose term is known. */
  get lowest(): Index {
    return this.#at(0).first;
  }

  /** Adds the term of the index after the last one. */
  append(index: Index, term: Term): void {
    const last = this.#at(this.#runs.length - 1);
    invariant(term >= last.term, `term ${term} at ${index} is below ${last.term}`);
    if (term !== last.term) {
      this.#runs.push({ first: index, term });
    }
  }

  /** Forgets the terms from `index` on. */
  truncateFrom(index: Index): void {
    invariant(index > this.lowest, `truncation at ${index} reaches the lowest index ${this.lowest}`);
    while (this.#at(this.#runs.length - 1).first >= index) {
      this.#runs.pop();
    }
  }

  /** Raises `lowest` to `index`, whose term stays known. */
  dropBelow(index: Index): void {
    let keep = 0;
    while (keep + 1 < this.#runs.length && this.#at(keep + 1).first <= index) {
      keep++;
    }
    const term = this.#at(keep).term;
    if (index > this.#at(keep).first) {
      this.#runs = [{ first: index, term }, ...this.#runs.slice(keep + 1)];
    } else if (keep > 0) {
      this.#runs = this.#runs.slice(keep);
    }
  }

  /** Term of an index that is not above the last one. Undefined below `lowest`. */
  at(index: Index): Term | undefined {
    for (let i = this.#runs.length - 1; i >= 0; i--) {
      const run = this.#at(i);
      if (run.first <= index) {
        return run.term;
      }
    }
    return undefined;
  }

  /**
   * Largest index at or below `from` whose term may be at most `term`. No entry after it can match
   * one of that term (fast back-off, paper 5.3). Terms below `lowest` are not known, so every
   * index there is possible.
   */
  lastAtMost(from: Index, term: Term): Index {
    let upper = from;
    for (let i = this.#runs.length - 1; i >= 0 && upper >= this.lowest; i--) {
      const run = this.#at(i);
      if (run.first <= upper && run.term <= term) {
        return upper;
      }
      upper = lower(upper, shift(run.first, -1));
    }
    return higher(upper, ZERO_INDEX);
  }

  #at(position: number): Run {
    const run = this.#runs[position];
    invariant(run !== undefined, `no run ${position}`);
    return run;
  }
}
