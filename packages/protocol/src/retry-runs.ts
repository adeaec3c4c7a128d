/** The columns of a delivery that show which of its runs are retries. */
interface AttemptColumns {
  readonly runAttempts: readonly number[];
  readonly suspectRuns: readonly number[];
}

/** How many runs count for `retries_below`. The node and the consumer must agree on it. */
export function countRetries({ runAttempts, suspectRuns }: AttemptColumns): number {
  let count = 0;
  for (let run = 0; run < runAttempts.length; run++)
    if ((runAttempts[run] as number) > 1 && !suspectRuns.includes(run)) count++;
  return count;
}
