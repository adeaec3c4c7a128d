/**
 * An entry can have a condition outside its log: see {@link RaftConfig.conditionOf}. Replicas store
 * and confirm it like any other entry. Only leaders look at the condition:
 *
 * - A leader commits the entry, and those after it, only when the condition is met.
 * - So an entry with a failed condition is committed nowhere, even if a majority has it. A new
 *   leader drops it, and its no-op then overwrites the entry on all replicas.
 * - A leader that finds a failed condition during its term campaigns again, because the log of one
 *   term must never change.
 * - A leader that an open condition holds for an election timeout hands over, because another
 *   replica may know more. It declines the leadership until it knows that condition.
 * - Entries before a forced change of the voters have no conditions. Lost replicas may have
 *   committed them, and what decided their conditions may be lost too.
 */
import type { Core, Leading } from './core.ts';
import { higher, shift } from './position.ts';
import type { Index } from './types.ts';

/** The highest index up to `index` that no condition holds back. Notes whether one does. */
export function releasedUpTo({ config, log, now }: Core, leading: Leading, index: Index): Index {
  leading.held = null;
  if (config.conditionOf === undefined) {
    return index;
  }
  for (let next = shift(higher(log.commit, leading.unconditional), 1); next <= index; next = shift(next, 1)) {
    const condition = config.conditionOf(log.entry(next));
    if (condition !== 'met') {
      leading.held = condition;
      if (leading.heldAt.index !== next) leading.heldAt = { index: next, tick: now };
      return shift(next, -1);
    }
  }
  return index;
}

/**
 * The index of the last forced change, or the commit index if that is higher. Each leader begins
 * its term with a no-op, so only a forced change is a configuration that begins a term.
 */
export function lastUnconditional({ log }: Core): Index {
  for (let index = log.last; index > log.commit; index = shift(index, -1)) {
    const { type, term } = log.entry(index);
    if (type === 'configuration' && term !== log.term(shift(index, -1))) {
      return index;
    }
  }
  return log.commit;
}

/** Drops the first entry with a failed condition, and all after it. A new term must follow. */
export function dropFailed(core: Core): void {
  const { config, log } = core;
  for (let index = shift(lastUnconditional(core), 1); index <= log.last; index = shift(index, 1)) {
    if (config.conditionOf?.(log.entry(index)) === 'failed') {
      core.truncateFrom(index);
      return;
    }
  }
}
