/** PostgreSQL rolls a transaction back if it conflicts with another one, and wants it tried again. */
import { setTimeout } from 'node:timers/promises';

/** A serialization failure, and a deadlock. */
const CONFLICTS: readonly unknown[] = ['40001', '40P01'];
export const ATTEMPTS_MAX = 10;
const FIRST_PAUSE_MILLISECONDS = 5;
const PAUSE_MILLISECONDS_MAX = 500;
/** Causes can form a circle. */
const CAUSES_MAX = 8;

/** Gives the error that has one of these codes: `error` itself, or one that it wraps. */
export function withCode(error: unknown, codes: readonly unknown[]): unknown {
  let one = Object(error);
  for (let depth = 0; depth <= CAUSES_MAX; depth++) {
    if (codes.includes(one.code)) return one;
    // Sequelize calls the cause `original`.
    one = Object(one.cause ?? one.original);
  }
  return undefined;
}

export const isConflict = (error: unknown): boolean => withCode(error, CONFLICTS) !== undefined;

/** The pause after that many conflicts in a row. It is random, so that the rivals part. */
export const pauseAfter = (conflicts: number): Promise<void> =>
  setTimeout(Math.random() * Math.min(FIRST_PAUSE_MILLISECONDS * 2 ** conflicts, PAUSE_MILLISECONDS_MAX));

/** Repeats a statement that is a transaction of its own. The last conflict is thrown. */
export async function repeatingConflicts<Result>(run: () => Promise<Result>): Promise<Result> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await run();
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !isConflict(error)) throw error;
    }
    await pauseAfter(attempt);
  }
}
