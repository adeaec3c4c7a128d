/** Tests add small numbers to the seed, and fast-check takes a signed number of 32 bits. */
const SEED_MAX = 2 ** 30;
const FIXED_SEED = 1;

/**
 * The number from which all tests take their random choices. It is a constant, unless the variable
 * `TEST_SEED` gives another one, as the soak does.
 */
export const TEST_SEED = seedOf(process.env['TEST_SEED']);

/** @param {string | undefined} given */
function seedOf(given) {
  if (given === undefined || given === '') return FIXED_SEED;
  if (/^\d+$/.test(given) && Number(given) <= SEED_MAX) return Number(given);
  throw new RangeError(`TEST_SEED must be a whole number from 0 to ${SEED_MAX}, but is "${given}".`);
}

/**
 * The soak's seed: each commit plays new seeds, and always the same ones.
 * @param {string} commit its hash
 */
export const seedOfCommit = (commit) => Number.parseInt(commit.slice(0, 8), 16) % SEED_MAX;
