/** Random numbers for tests. They follow from `TEST_SEED`, so each run draws the same ones. */
import { TEST_SEED } from '../../scripts/lib/test-seed.mjs';

/**
 * Makes a generator of random numbers in [0, 1) (mulberry32).
 * @param {number} seed
 * @returns {() => number}
 */
export function seededRandom(seed) {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296;
  };
}

/** The next number in [0, 1) of this process. */
export const random = seededRandom(TEST_SEED);

/**
 * A whole number from 0 to `end - 1`.
 * @param {number} end
 */
export const randomBelow = (end) => Math.floor(random() * end);
