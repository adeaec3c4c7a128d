/** Most gaps that a node remembers. */
export const GAPS_MAX = 32;

/** A range of stamps, milliseconds since 1970. */
export type Gap = readonly [from: number, to: number];

/**
 * The times that a node's clock has jumped over. Nobody saw them pass, so they do not count as age.
 */
export class TimeGaps {
  /** Sorted, and without overlap. */
  #gaps: readonly Gap[];

  constructor(gaps: readonly Gap[]) {
    this.#gaps = gaps;
  }

  get all(): readonly Gap[] {
    return this.#gaps;
  }

  /** Notes that the time was set. A step back only ends the gaps that now lie in the future. */
  step(from: number, to: number): void {
    const end = Math.min(from, to);
    const gaps = this.#gaps.flatMap(([a, b]): Gap[] => (a < end ? [[a, Math.min(b, end)]] : []));
    if (to > from) gaps.push([from, to]);
    this.#gaps = gaps.length > GAPS_MAX ? joinClosest(gaps) : gaps;
  }

  /** Adds the gaps of another node. */
  add(others: readonly Gap[]): void {
    const gaps: Gap[] = [];
    for (const [from, to] of [...this.#gaps, ...others].sort(([a], [b]) => a - b)) {
      const last = gaps.at(-1);
      if (last === undefined || from > last[1]) gaps.push([from, to]);
      else gaps[gaps.length - 1] = [last[0], Math.max(last[1], to)];
    }
    this.#gaps = gaps;
    while (this.#gaps.length > GAPS_MAX) this.#gaps = joinClosest(this.#gaps);
  }

  /** Goes back from `time` by so many milliseconds outside of the gaps. */
  before(time: number, milliseconds: number): number {
    return this.#gaps.reduceRight((at, [from, to]) => (at < to ? at - (to - from) : at), time - milliseconds);
  }
}

/** Joins two neighbours. The time between them moves in front of both, so it counts later. */
function joinClosest(gaps: readonly Gap[]): readonly Gap[] {
  const between = gaps.slice(1).map(([from], at) => from - (gaps[at] as Gap)[1]);
  const shortest = Math.min(...between);
  const at = between.indexOf(shortest);
  const joined: Gap = [(gaps[at] as Gap)[0] + shortest, (gaps[at + 1] as Gap)[1]];
  return [...gaps.slice(0, at), joined, ...gaps.slice(at + 2)];
}
