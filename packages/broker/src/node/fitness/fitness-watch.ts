import { META_SHARD, type MultiRaft } from '@seriatim/multiraft';
import { type Fitness, TROUBLES, type Trouble } from '../../contracts/fitness.ts';
import type { SharedLeaderDirectory } from '../../peer/leader-directory.ts';
import type { Logger } from '../../runtime/log.ts';
import type { KnownMembers } from '../known-members.ts';

interface Sources {
  readonly fitness: Fitness;
  readonly leaders: Pick<SharedLeaderDirectory, 'isConnected' | 'leader' | 'onChange'>;
  readonly members: Pick<KnownMembers, 'votingPeers'>;
  readonly log: Pick<Logger, 'warn'>;
}

type Health = Pick<MultiRaft, 'isDiskStalled' | 'onHealthChange' | 'silentNodes'>;

/** Keeps `fitness` current from now on. */
export function watchFitness(sources: Sources, health: Health): void {
  const { fitness, leaders, log } = sources;
  const review = (): void => {
    const trouble = troubleOf(sources, health);
    // A trouble that comes and goes is logged once.
    if (trouble !== null && fitness.isSteady)
      log.warn({ trouble }, `this node ${TROUBLES[trouble]}, and sends clients to other nodes`);
    fitness.update(trouble, health.silentNodes);
  };
  health.onHealthChange(review);
  leaders.onChange((shard) => {
    if (shard === META_SHARD) review();
  });
}

function troubleOf(sources: Sources, health: Health): Trouble | null {
  if (!hasQuorum(sources, health)) return 'no-quorum';
  return health.isDiskStalled ? 'stalled-disk' : null;
}

/**
 * True if most voters answer, even during an election. The leader of meta speaks for a majority
 * too, and it can know newer members than this node.
 */
function hasQuorum({ leaders, members }: Sources, { silentNodes }: Health): boolean {
  const peers = members.votingPeers();
  const answering = peers.filter((peer) => !silentNodes.has(peer));
  if (2 * (answering.length + 1) > peers.length + 1) return true;
  const leader = leaders.leader(META_SHARD)?.node;
  return leader !== undefined && leaders.isConnected(META_SHARD) && !silentNodes.has(leader);
}
