import { PROCESS_COUNTERS } from './aged-build.ts';

/** A value so near to a boundary belongs to a counter that was set there. */
const NEAR = 2 ** 29;

/** Which boundary a counter of a process gets depends on which node leads, so either counts. */
const EXPECTED = [
  ...['offset', 'log index', 'sequence'].flatMap((name) => [`${name} 2^31`, `${name} 2^32`]),
  ...['route epoch', 'producer id'].map((name) => `${name} 2^32`),
  ...Object.keys(PROCESS_COUNTERS),
];

/** The counters that have passed a boundary, such as `offset 2^31`. */
export class Crossings {
  readonly crossed = new Set<string>();
  readonly #seenBelow = new Set<string>();

  /** A counter has crossed when it was seen below a boundary, and then at or above it. */
  see(name: string, value: number): void {
    for (const bits of [31, 32]) {
      if (Math.abs(value - 2 ** bits) > NEAR) continue;
      const crossing = `${name} 2^${bits}`;
      if (value < 2 ** bits) this.#seenBelow.add(crossing);
      else if (this.#seenBelow.has(crossing)) this.crossed.add(crossing);
    }
  }

  get missing(): string[] {
    return EXPECTED.filter((name) => ![...this.crossed].some((crossing) => crossing.startsWith(name)));
  }
}
