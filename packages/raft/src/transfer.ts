import type { Core, Leading } from './core.ts';
import { isActive } from './leading.ts';
import type { Progress } from './progress.ts';
import type { Refusal, ReplicaId } from './types.ts';
import { NO_REPLICA } from './types.ts';

/**
 * Begins a leadership transfer (dissertation 3.10). The leader then takes no proposals until it
 * steps down, or until an election timeout has passed. A target that is silent or lost its state is
 * refused at once, so that it delays nobody.
 */
export function beginTransfer(core: Core, to: ReplicaId): Refusal | null {
  const refusal = transferRefusal(core, to);
  const { leading } = core;
  const progress = leading?.progress.get(to);
  if (refusal !== null || leading === null || progress === undefined || to === leading.transferee) {
    return refusal;
  }
  leading.transferee = to;
  leading.transferElapsed = 0;
  leading.sendDue = true;
  continueTransfer(core, leading, progress);
  return null;
}

/** Begins a transfer to the most advanced voter that can lead, unless one is under way. */
export function transferToBest(core: Core, leading: Leading): void {
  const members = [...leading.progress.values()].sort((left, right) => right.match - left.match);
  const best = members.find(({ replica }) => transferRefusal(core, replica) === null);
  if (best !== undefined) beginTransfer(core, best.replica);
}

/** Why a transfer to this replica would be refused now, or null. */
export function transferRefusal(core: Core, to: ReplicaId): Refusal | null {
  const { leading } = core;
  if (leading === null) {
    return 'notLeader';
  }
  if (to === core.id) {
    return 'alreadyLeader';
  }
  if (to === leading.transferee) {
    return null;
  }
  if (leading.transferee !== NO_REPLICA) {
    return 'transferring';
  }
  const progress = leading.progress.get(to);
  if (progress === undefined || !core.configuration.voters.includes(to)) {
    return 'invalidChange';
  }
  const canLead = progress.state !== 'snapshot' && !progress.declines;
  if (!canLead || !isActive(core, progress) || core.refused.has(to)) {
    return 'notConfirmed';
  }
  return null;
}

/** Tells the target to campaign as soon as it has the whole log. Gives up if it declines by now. */
export function continueTransfer(core: Core, leading: Leading, progress: Progress): void {
  if (progress.replica === leading.transferee && progress.declines) leading.transferee = NO_REPLICA;
  if (progress.replica === leading.transferee && progress.match === core.log.last) {
    leading.ordered = { to: progress.replica, round: leading.round };
    core.send({ type: 'timeoutNow', from: core.id, to: progress.replica, term: core.term });
  }
}

/** One tick of a transfer. It is given up after an election timeout. */
export function tickTransfer(core: Core, leading: Leading): void {
  if (leading.transferee === NO_REPLICA) {
    return;
  }
  leading.transferElapsed++;
  if (leading.transferElapsed >= core.config.electionTimeoutTicks) {
    leading.transferee = NO_REPLICA;
  }
}
