import { RUN_PARTS_MAX } from '../limits.ts';
import type { WalkCursor } from './walk-cursor.ts';

/** The parts of a request's runs. */
export interface WalkedParts {
  /** Number of parts in each run. */
  readonly counts: number[];
  /** Number of messages in each part, run after run. */
  readonly lengths: number[];
  /** Start and end of each part's id. They are equal for a part without an id. */
  readonly idBounds: number[];
}

interface Runs {
  readonly producerId: number;
  readonly runLengths: readonly number[];
  readonly runIdBounds?: readonly number[] | undefined;
}

export const noParts = (): WalkedParts => ({ counts: [], lengths: [], idBounds: [] });

/** Checks that the parts cover their runs exactly. Throws a WalkError. */
export function checkParts(at: WalkCursor, { counts, lengths, idBounds }: WalkedParts, runs: Runs): void {
  const { producerId, runLengths, runIdBounds } = runs;
  if (producerId === 0) throw at.fail('parts need a producer_id');
  if (counts.length !== runLengths.length)
    throw at.fail(`run_parts has ${counts.length} values, run_lengths`, runLengths.length);
  if (idBounds.length !== 2 * lengths.length)
    throw at.fail(`part_ids has ${idBounds.length / 2} values, part_lengths`, lengths.length);
  if (sum(counts) !== lengths.length)
    throw at.fail(`part_lengths has ${lengths.length} values, but the sum of run_parts is`, sum(counts));
  if (lengths.includes(0)) throw at.fail('a part has no messages; its index', lengths.indexOf(0));
  let first = 0;
  for (const [run, count] of counts.entries()) {
    if (count === 0) continue;
    at.runIndex = run;
    if (count > RUN_PARTS_MAX) throw at.fail(`run ${run} has too many parts`, count, RUN_PARTS_MAX);
    if (runIdBounds?.[2 * run] !== runIdBounds?.[2 * run + 1])
      throw at.fail(`run ${run} has parts, so its value in run_ids must be empty`);
    const messages = sum(lengths.slice(first, first + count));
    if (messages !== runLengths[run])
      throw at.fail(`run ${run} has ${runLengths[run]} messages, its parts`, messages);
    first += count;
  }
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
