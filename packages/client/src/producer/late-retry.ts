/**
 * Keeps a late retry from storing a run twice.
 *
 * A group that ends forgets its writers. It then refuses every run except one with sequence 1,
 * which looks like the first attempt of a new writer. So a retry gives its age, and the node
 * decides. Only the node knows the topic's earlier settings.
 *
 * Once nobody waits for such a run, its retry is only a probe: it expects a sequence that no group
 * has. The broker gives the original receipt if it has the run, and otherwise stores nothing.
 */

import { isAwaited, type Run } from './lane.ts';

/** True if the next attempt must not store the run. */
export function needsProbe(run: Run): boolean {
  return run.unknown && run.firstSequence === 1 && !isAwaited(run);
}

/** The run's value in `run_ages_ms`. 0 means that no attempt can have stored the run. */
export function ageOf({ unknown, firstSentAt }: Run, now: number): number {
  return unknown ? Math.max(1, Math.ceil(now - firstSentAt)) : 0;
}
