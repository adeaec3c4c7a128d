/** `ALL_SEEDS=1` makes the proofs run all their seeds. Without it they take a fixed sample. */
export const ALL_SEEDS: boolean = process.env['ALL_SEEDS'] === '1';

/** The seeds from 1 to `sample`, or to `all` if {@link ALL_SEEDS} is set. */
export function seeds(sample: number, all: number = sample): readonly number[] {
  return Array.from({ length: ALL_SEEDS ? all : sample }, (_, at) => at + 1);
}
