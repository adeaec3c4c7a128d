/** Brings back shards that have lost the majority of their replicas. This can lose messages. */

import { META_SHARD, type NodeId, type ShardId } from '@seriatim/multiraft';
import { type RecoverClusterRequest, type RecoveredShardInfo, RefusalError } from '@seriatim/protocol';
import { quorumValue, type ReplicaId } from '@seriatim/raft';
import { isBelowFloor } from '../../meta/levels.ts';
import { heldReplicas, placedPartitions } from '../../meta/model.ts';
import { least } from '../../meta/placement.ts';
import type { MetaState } from '../../meta/state.ts';
import type { ControlContext } from '../context.ts';
import { passGateWithout, placedWithoutMajority, untilReplicasOpen } from '../earlier/gated-recovery.ts';
import type { ReplicaReport } from '../member/node-agent.ts';

/** Time for a node's answer. */
const ANSWER_MILLISECONDS = 2_000;

type Context = Pick<
  ControlContext,
  'clock' | 'state' | 'ask' | 'submitChecked' | 'knownNodes' | 'alive' | 'fitness' | 'token'
>;

interface Survivor extends ReplicaReport {
  readonly node: NodeId;
}

/** A shard without a majority. */
interface Rescue {
  readonly shard: ShardId;
  /** The replica with the newest log; undefined: no usable replica is left. */
  readonly best: Survivor | undefined;
  readonly voters: readonly ReplicaId[];
}

/**
 * Finds the shards that have no majority without the lost nodes. With `acceptDataLoss` it makes
 * their surviving replicas the only voters, and removes the lost nodes. It may be repeated.
 */
export async function recoverCluster(
  context: Context,
  request: RecoverClusterRequest,
  deadline: number,
): Promise<readonly RecoveredShardInfo[]> {
  const { ask, clock, fitness, state, submitChecked, token } = context;
  const lost = request.lostNodes as readonly NodeId[];
  const ofPartitions = () =>
    findRescues(
      context,
      lost,
      state
        .placedTopics()
        .flatMap(placedPartitions)
        .map(({ shard }) => shard),
    );
  const meta = await findRescues(context, lost, [META_SHARD]);
  const isGated = isBelowFloor(state);
  if (!request.acceptDataLoss && isGated)
    return [...meta.map((one) => infoOf(state, one)), ...placedWithoutMajority(state, lost)];
  if (!request.acceptDataLoss) return [...meta, ...(await ofPartitions())].map((one) => infoOf(state, one));
  const force = async ({ shard, best, voters }: Rescue): Promise<void> => {
    if (best === undefined) return;
    const { done, reason } = await ask(
      best.node,
      { type: 'force', shard, voters, term: best.term },
      deadline,
    );
    if (!done) throw new RefusalError('NOT_READY', `${reason}; try again`, { outcome: 'unknown' });
  };
  await Promise.all(meta.map(force));
  // This node has no quorum until the new voters have elected a leader.
  await fitness.untilWell(deadline);
  if (isGated) await passGateWithout(context, lost, deadline);
  await submitChecked(
    { type: 'dropLostNodes', nodes: lost, token: token(), time: clock.wallTime() },
    deadline,
  );
  await submitChecked({ type: 'raiseTokens', time: clock.wallTime() }, deadline);
  // Each node must have the new tokens before a partition delivers again from an older state.
  await Promise.all(state.nodes().map(({ id }) => ask(id, { type: 'catchUp' }, deadline)));
  if (isGated) await untilReplicasOpen(context, deadline);
  const partitions = await ofPartitions();
  for (const rescue of partitions) await force(rescue);
  return [...meta, ...partitions].map((one) => infoOf(state, one));
}

async function findRescues(
  context: Context,
  lost: readonly NodeId[],
  shards: readonly ShardId[],
): Promise<readonly Rescue[]> {
  const survivors = new Map<ShardId, Survivor[]>(shards.map((shard) => [shard, []]));
  const answers = context.knownNodes().map((node) => survey(context, node, shards, lost.includes(node)));
  for (const one of (await Promise.all(answers)).flat()) survivors.get(one.shard)?.push(one);
  return [...survivors].flatMap(([shard, left]) => rescueOf(shard, left) ?? []);
}

/** The replicas on a node. Refuses if the node is not in the state that the operator has named. */
async function survey(
  context: Context,
  node: NodeId,
  shards: readonly ShardId[],
  isLost: boolean,
): Promise<readonly Survivor[]> {
  const { alive, ask, clock, state } = context;
  const answer = await ask(node, { type: 'survey', shards }, clock.now() + ANSWER_MILLISECONDS).catch(
    () => null,
  );
  if (isLost ? alive(node) : answer === null) {
    const reason = isLost
      ? 'answers, so it is not lost'
      : 'does not answer; start it, or name all lost nodes (--lost)';
    const advice = 'If it has lost its data, stop it and name it as lost';
    throw new RefusalError('NODE_CONFLICT', `node ${node} ${reason}. ${advice}`);
  }
  for (const shard of answer?.shards ?? []) {
    const topic = state.shardOwner(shard)?.topic;
    // Deleting its topic is the remedy for an unusable replica, so this one counts as lost.
    if (topic?.isSending) {
      const others = shards.filter((other) => other !== shard);
      return survey(context, node, others, isLost);
    }
    const what = topic === undefined ? 'the meta shard' : `topic "${topic.name}"`;
    throw new RefusalError('NOT_READY', `node ${node} can't use a replica of ${what}; its log says why`);
  }
  return (answer?.replicas ?? []).flatMap((report) => (hasMoved(state, report) ? [] : { ...report, node }));
}

/** A node that was down may still have a replica that has moved away. It will delete that. */
function hasMoved(state: MetaState, { shard, replica }: ReplicaReport): boolean {
  const partition = state.shardOwner(shard)?.partition;
  if (partition === undefined || replica >= state.nextReplica) return false;
  return heldReplicas(partition).every((held) => held.replica !== replica);
}

/** Null if the survivors can elect a leader by themselves. */
function rescueOf(shard: ShardId, left: readonly Survivor[]): Rescue | null {
  const usable = left.filter(({ last, configuration }) => last > 0 || configuration.voters.length > 0);
  const best = least(usable, (one) => [-one.lastTerm, -one.last, Number(!isVoterOf(one, one)), one.node]);
  if (best === undefined) return { shard, best, voters: [] };
  const canWin = (candidate: Survivor): boolean => {
    const grants = ({ lastTerm, last }: Survivor): boolean =>
      (lastTerm - candidate.lastTerm || last - candidate.last) <= 0;
    const vote = (replica: ReplicaId): number =>
      Number(left.some((one) => one.replica === replica && grants(one)));
    return (
      candidate.leads || (isVoterOf(candidate, candidate) && quorumValue(candidate.configuration, vote) === 1)
    );
  };
  if (left.some(canWin)) return null;
  const voters = usable.filter((one) => one === best || isVoterOf(one, best));
  return { shard, best, voters: voters.map(({ replica }) => replica) };
}

const isVoterOf = ({ replica }: Survivor, { configuration }: Survivor): boolean =>
  configuration.voters.includes(replica) || configuration.outgoing.includes(replica);

function infoOf(state: MetaState, { shard, best }: Rescue): RecoveredShardInfo {
  const owner = state.shardOwner(shard);
  return {
    topic: owner?.topic.name ?? '',
    partition: owner?.partition.partition ?? 0,
    node: best?.node ?? 0,
    safeOffset: best?.highWatermark ?? 0,
    offsetUnknown: false,
  };
}
