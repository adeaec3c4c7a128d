import { TEST_SEED } from '../../../../scripts/lib/test-seed.mjs';

/** `npm run soak` sets `ALL_SEEDS=1`. It also sets a new `TEST_SEED` for each commit. */
export const ALL_SEEDS: boolean = process.env['ALL_SEEDS'] === '1';

/** `known` seeds that are always the same, or in the soak `all` new ones. */
export function seeds(known: number, all: number = known): readonly number[] {
  return Array.from({ length: ALL_SEEDS ? all : known }, (_, at) => TEST_SEED + at);
}
