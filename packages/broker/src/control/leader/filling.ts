/** Which shards can go on while nodes that lost their disks are filled again. */
import type { NodeId, ShardId } from '@seriatim/multiraft';
import type { ControlContext } from '../context.ts';

type Context = Pick<ControlContext, 'state' | 'leaders' | 'alive'>;

/** Running nodes that are being filled. A replica whose partition has no majority can't be. */
export function fillingNodes(cluster: Context): readonly NodeId[] {
  const hasMajority = majorityCheck(cluster);
  const unfilled = cluster.state.unfilledReplicas();
  return unfilled.flatMap(({ node, shard }) => (cluster.alive(node) && hasMajority(shard) ? node : []));
}

/**
 * Returns a function that is false for a partition that has no leader and can't elect one. It is
 * true for the meta shard, and for a partition that was deleted.
 */
export function majorityCheck({ alive, leaders, state }: Context): (shard: ShardId) => boolean {
  const unfilled = new Set(state.unfilledReplicas().map(({ node, shard }) => `${node} ${shard}`));
  return (shard) => {
    const isWhole = (node: NodeId): boolean => alive(node) && !unfilled.has(`${node} ${shard}`);
    const replicas = state.shardOwner(shard)?.partition.replicas;
    const leader = leaders.leader(shard)?.node;
    if (replicas === undefined || (leader !== undefined && isWhole(leader))) return true;
    return replicas.filter(({ node }) => isWhole(node)).length * 2 > replicas.length;
  };
}
