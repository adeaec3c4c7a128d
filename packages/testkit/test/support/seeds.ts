import { TEST_SEED } from '../../../../scripts/lib/test-seed.mjs';

/** `npm run soak` sets `ALL_SEEDS=1`. Without it, the proofs take a sample. */
export const ALL_SEEDS: boolean = process.env['ALL_SEEDS'] === '1';

/** The new seeds of this source: `sample` of them, or `all` if {@link ALL_SEEDS} is set. */
export function seeds(sample: number, all: number = sample): readonly number[] {
  return Array.from({ length: ALL_SEEDS ? all : sample }, (_, at) => TEST_SEED + at);
}
