/**
 * Nodes and the replicas they carry: forming, registration, feature level, replacement of lost
 * replicas.
 */

import { META_SHARD, type NodeId, type ShardId } from '@seriatim/multiraft';
import type { ReplicaId } from '@seriatim/raft';
import type { ReplicaPlacement } from '../../contracts/cluster.ts';
import { MetaFormatError } from '../../runtime/json.ts';
import { hasMembership, keepsEmits, noteOldOutboxes } from '../earlier/replay.ts';
import { EXPIRY_LEVEL, FEATURE_LEVEL } from '../levels.ts';
import { META_VOTERS_MAX, memberOf } from '../membership.ts';
import type { MetaTables } from '../meta-tables.ts';
import {
  DONE,
  type Done,
  NODE_ID_MAX,
  type NodeRecord,
  type PartitionRecord,
  type Refused,
  type Replacement,
  refused,
  type Stamp,
} from '../model.ts';
import { raiseTokens } from './members.ts';
import { switchToWaiting } from './subscriptions.ts';

/** Names the cluster and the first members of the meta shard; the first such command wins. */
export function form(
  tables: MetaTables,
  { clusterId, nodes }: { readonly clusterId: string; readonly nodes: readonly NodeId[] },
): Done {
  if (tables.clusterId !== '') return DONE;
  tables.clusterId = clusterId;
  tables.metaReplicas = nodes.map((node) => ({ replica: node as number as ReplicaId, node }));
  return DONE;
}

/**
 * Records a node's addresses and its start. Refuses a start that is older than the one known.
 * The nodes of a restored cluster add `restoredAt`. A node serves only after it has applied its
 * registration, so none hands out a fencing token before they are raised.
 */
export function registerNode(
  tables: MetaTables,
  { restoredAt, ...node }: NodeRecord & { readonly restoredAt?: number | undefined },
): Done | Refused {
  const { id, bootNumber } = node;
  if (id < 1 || id > NODE_ID_MAX) {
    return refused('INVALID_REQUEST', `node id ${id}; allowed are 1 to ${NODE_ID_MAX}`);
  }
  const known = tables.nodes.get(id)?.bootNumber ?? 0;
  if (known > bootNumber) {
    return refused(
      'NOT_READY',
      `node ${id} registers start ${bootNumber}, but start ${known} is known: its data directory is an old copy`,
    );
  }
  if (tables.membership !== null) {
    const member = memberOf(tables.membership, id);
    if (member === undefined) return refused('UNKNOWN_NODE', `the cluster has no node ${id}`);
    if (node.featureLevel < tables.featureLevel) {
      return refused(
        'NOT_READY',
        `the cluster's feature level is ${tables.featureLevel}: upgrade node ${id}`,
      );
    }
    if (member.address !== node.peerAddress) tables.changeMember(id, { address: node.peerAddress });
  }
  tables.nodes.set(id, node);
  // With a feature level, nodes of an earlier program have formed the cluster without this step.
  if (restoredAt !== undefined && tables.isRestored && tables.featureLevel === 0) {
    raiseTokens(tables, { time: restoredAt });
  }
  return DONE;
}

/** Raises the cluster's feature level, when all registered nodes know it. */
export function raiseFeatureLevel(tables: MetaTables, { level }: { readonly level: number }): Done | Refused {
  for (const { id, featureLevel } of tables.nodes.values()) {
    if (featureLevel >= level) continue;
    return refused('INVALID_REQUEST', `feature level ${level}: node ${id} knows only ${featureLevel}`);
  }
  if (level > FEATURE_LEVEL) {
    throw new MetaFormatError(
      `the cluster's feature level is ${level}, this program knows ${FEATURE_LEVEL}: upgrade this node`,
    );
  }
  if (!keepsEmits(tables) && keepsEmits({ featureLevel: level })) noteOldOutboxes(tables);
  // At level 0, only a restored cluster has subscriptions, and it begins at the level of its backup.
  const isUpgrade = tables.featureLevel > 0;
  if (isUpgrade && tables.featureLevel < EXPIRY_LEVEL && level >= EXPIRY_LEVEL) switchToWaiting(tables);
  tables.featureLevel = Math.max(tables.featureLevel, level);
  if (hasMembership({ featureLevel: level }) && tables.membership === null) {
    tables.putMembers(
      tables.metaReplicas.map(({ node: id }, at) => ({
        id,
        address: tables.nodes.get(id)?.peerAddress ?? '',
        state: 'active',
        votes: at < META_VOTERS_MAX,
        since: id as number as ReplicaId,
      })),
    );
  }
  return DONE;
}

/** Hands out `count` producer ids in a row. Only the first release took several. */
export function reserveProducerIds(
  tables: MetaTables,
  { count }: { readonly count: number },
): { readonly type: 'producerIds'; readonly first: number } {
  const first = tables.next.producer;
  tables.next.producer += count;
  return { type: 'producerIds', first };
}

/** A node's new replica of the meta shard, and where all replicas of that shard are. */
interface NewMetaReplica {
  readonly type: 'replica';
  readonly replica: ReplicaId;
  readonly members: readonly ReplicaPlacement[];
}

/**
 * First stage of bringing back a node that lost its disk. Each of its replicas gets a new id and
 * begins as a learner. An earlier operation that still runs for the node ends. Its unfinished
 * replicas are lost as well, so this one replaces them again.
 */
export function replaceReplicas(
  tables: MetaTables,
  command: { readonly node: NodeId } & Stamp,
): NewMetaReplica | Refused {
  const { node, token, time } = command;
  const current = metaReplica(tables, node);
  if (current.type === 'refused') return current;
  for (const operation of tables.operations.values()) {
    if (operation.kind !== 'replaceReplicas' || operation.node !== node) continue;
    if (operation.token === token) return current;
    if (operation.state === 'running') tables.endOperation(operation, time);
  }
  const replacements: Replacement[] = [];
  const replace = (shard: ShardId, replicas: readonly ReplicaPlacement[]): readonly ReplicaPlacement[] =>
    replicas.map((placed) => {
      if (placed.node !== node) return placed;
      const next = tables.newReplica(node);
      replacements.push({ shard, old: placed.replica, next: next.replica, done: false });
      return next;
    });
  // Replace the meta replica first, so that it has the lowest id of this operation. The node uses
  // that id to tell its new replicas from the lost ones.
  tables.metaReplicas = replace(META_SHARD, tables.metaReplicas);
  for (const topic of tables.placedTopics()) {
    const replaceIn = (partition: PartitionRecord): PartitionRecord => ({
      ...partition,
      replicas: replace(partition.shard, partition.replicas),
      leaving: partition.leaving?.filter((placed) => placed.node !== node),
    });
    const { partitions, adding } = topic;
    tables.putTopic({ ...topic, partitions: partitions.map(replaceIn), adding: adding?.map(replaceIn) });
  }
  tables.putOperation({ kind: 'replaceReplicas', ...tables.newOperation(command), node, replacements });
  return metaReplica(tables, node);
}

function metaReplica({ metaReplicas }: MetaTables, node: NodeId): NewMetaReplica | Refused {
  const placed = metaReplicas.find((candidate) => candidate.node === node);
  return placed === undefined
    ? refused('INVALID_REQUEST', `node ${node} has no replica of the meta shard to replace`)
    : { type: 'replica', replica: placed.replica, members: metaReplicas };
}

/**
 * Notes that a new replica has taken the place of the old one in its shard; the last one ends the
 * operation.
 */
export function replicaReplaced(
  tables: MetaTables,
  command: { readonly operation: number; readonly shard: ShardId; readonly time: number },
): Done {
  const operation = tables.running(command.operation);
  if (operation?.kind !== 'replaceReplicas') return DONE;
  const replacements = operation.replacements.map((item) =>
    item.shard === command.shard ? { ...item, done: true } : item,
  );
  const changed = { ...operation, replacements };
  if (replacements.every(({ done }) => done)) tables.endOperation(changed, command.time);
  else tables.putOperation(changed);
  return DONE;
}
