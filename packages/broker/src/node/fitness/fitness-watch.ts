import { type Clock, META_SHARD, type MultiRaft } from '@seriatim/multiraft';
import { type Fitness, TROUBLES, type Trouble } from '../../contracts/fitness.ts';
import type { SharedLeaderDirectory } from '../../peer/leader-directory.ts';
import type { PeerPaths } from '../../peer/peer-paths.ts';
import type { Logger } from '../../runtime/log.ts';
import { RepeatLog } from '../../runtime/repeat-log.ts';
import type { KnownMembers } from '../known-members.ts';

interface Sources {
  readonly fitness: Fitness;
  readonly leaders: Pick<SharedLeaderDirectory, 'isConnected' | 'leader' | 'onChange'>;
  readonly members: Pick<KnownMembers, 'votingPeers'>;
  readonly paths: Pick<PeerPaths, 'reset'>;
  readonly clock: Clock;
  readonly log: Pick<Logger, 'warn'>;
}

type Health = Pick<MultiRaft, 'diskHealth' | 'onHealthChange' | 'silentNodes'>;

/** Keeps `fitness` current from now on. */
export function watchFitness(sources: Sources, health: Health): void {
  const { clock, fitness, leaders, log, paths } = sources;
  const warnings = new RepeatLog(
    (event, fields) => log.warn(fields, event),
    () => clock.now(),
  );
  const review = (): void => {
    const trouble = troubleOf(sources, health);
    const isNew = trouble !== fitness.trouble;
    const newlySilent = [...health.silentNodes].filter((node) => isNew || !fitness.isSilent(node));
    fitness.update({ trouble, silent: health.silentNodes, isDiskSlow: health.diskHealth !== 'well' });
    if (isNew && trouble !== null)
      warnings.note(trouble, `this node ${TROUBLES[trouble]}, and sends clients to other nodes`, { trouble });
    // A command that waits in a connection must not arrive after its client has gone on at another
    // node. It could undo what the client has done there.
    if (trouble === 'no-quorum') for (const node of newlySilent) paths.reset(node);
  };
  health.onHealthChange(review);
  leaders.onChange((shard) => {
    if (shard === META_SHARD) review();
  });
}

function troubleOf(sources: Sources, health: Health): Trouble | null {
  if (!hasQuorum(sources, health)) return 'no-quorum';
  return health.diskHealth === 'stalled' ? 'stalled-disk' : null;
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
