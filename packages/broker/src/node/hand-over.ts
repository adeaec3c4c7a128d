/** Hands over the leaderships of a node that stops, so that nobody waits for an election. */
import type { Clock, Shard, ShardHost } from '@seriatim/multiraft';
import type { RaftStatus, ReplicaId } from '@seriatim/raft';

const LOOK_MILLISECONDS = 20;
/** A transfer without effect is asked for again after this long. */
const AGAIN_MILLISECONDS = 500;

/**
 * Resolves with the number of shards still led here when all are handed over, when the other nodes
 * decline the rest, or when `milliseconds` have passed. It also waits for the result of each
 * campaign of this node, and hands over what that wins.
 */
export async function handOverLeaderships(
  host: ShardHost,
  clock: Clock,
  milliseconds: number,
): Promise<number> {
  const end = clock.now() + milliseconds;
  const asked = new Map<Shard, number>();
  for (;;) {
    const led = [...host.shards()].filter((shard) => isLed(shard));
    const isCandidate = [...host.shards()].some((shard) => shard.status().role === 'candidate');
    if ((led.every(isDeclined) && !isCandidate) || clock.now() >= end) return led.length;
    for (const shard of led) {
      if (clock.now() - (asked.get(shard) ?? Number.NEGATIVE_INFINITY) < AGAIN_MILLISECONDS) continue;
      if (handOver(shard)) asked.set(shard, clock.now());
    }
    await new Promise<void>((resolve) => clock.after(LOOK_MILLISECONDS, resolve));
  }
}

/** Hands a shard to the first voter that can lead it; false: there is none. */
export function handOver(shard: Shard): boolean {
  return mostAdvancedVoters(shard).some((successor) => shard.transfer(successor) === null);
}

/** True if this node leads the shard and another voter exists. */
export function isLed(shard: Shard): boolean {
  const { role, configuration } = shard.status();
  return role === 'leader' && configuration.voters.length > 1;
}

/** True if all other voters that answer decline to lead, as when the whole cluster stops. */
function isDeclined(shard: Shard): boolean {
  const voters = answeringVoters(shard);
  return voters.length > 0 && voters.every(({ declines }) => declines);
}

/** Voters that answer, the one with most of the log first. */
function mostAdvancedVoters(shard: Shard): ReplicaId[] {
  return answeringVoters(shard)
    .sort((left, right) => right.match - left.match)
    .map((one) => one.replica);
}

function answeringVoters(shard: Shard): RaftStatus['progress'][number][] {
  const { progress, replica, configuration } = shard.status();
  return progress.filter(
    (one) => one.active && one.replica !== replica && configuration.voters.includes(one.replica),
  );
}
