/**
 * An entry can have a condition outside its log: see {@link RaftConfig.conditionOf}. Replicas store
 * and confirm it like any other entry. Only leaders look at the condition:
 *
 * - A leader commits the entry, and those after it, only when the condition is met.
 * - So an entry with a failed condition is committed nowhere, even if a majority has it. A new
 *   leader drops it, and its no-op then overwrites the entry on all replicas.
 * - A leader that finds a failed condition during its term campaigns again, because the log of one
 *   term must never change.
 */
import type { Core, Leading } from './core.ts';
import { shift } from './position.ts';
import type { Index } from './types.ts';

/** The highest index up to `index` that no condition holds back. Notes whether one does. */
export function releasedUpTo({ config, log }: Core, leading: Leading, index: Index): Index {
  leading.held = null;
  if (config.conditionOf === undefined) {
    return index;
  }
  for (let next = shift(log.commit, 1); next <= index; next = shift(next, 1)) {
    const condition = config.conditionOf(log.entry(next));
    if (condition !== 'met') {
      leading.held = condition;
      return shift(next, -1);
    }
  }
  return index;
}

/** Drops the first entry with a failed condition, and all after it. A new term must follow. */
export function dropFailed(core: Core): void {
  const { config, log } = core;
  for (let index = shift(log.commit, 1); index <= log.last; index = shift(index, 1)) {
    if (config.conditionOf?.(log.entry(index)) === 'failed') {
      core.truncateFrom(index);
    }
  }
}
