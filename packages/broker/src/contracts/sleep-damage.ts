/** Sleeping groups that no replica can read. See docs/internals/sleeping-groups.md. */

/** Some sleep commands with live lasting records, and what sleeps in them. */
export interface SleepLoss {
  readonly entries: number;
  /** The highest log index among them; 0: there is none. */
  readonly lastEntry: number;
  /** A group that has moved counts once for each of its stays. */
  readonly groups: number;
  readonly timers: number;
}

/** What a replica knows of the lasting records that no replica can read. */
export interface SleepDamage {
  /** Retention keeps these commands, and all later entries. */
  readonly damaged: SleepLoss;
  /** An operator has given these up, and retention has not removed them yet. */
  readonly discarded: SleepLoss;
}

/** The command line that gives up the damaged sleep commands of a partition up to `entry`. */
export const discardCommandLine = (topic: string, partition: number, entry: number): string =>
  `npx seriatim topic discard-damaged ${topic} ${partition} ${entry}`;
