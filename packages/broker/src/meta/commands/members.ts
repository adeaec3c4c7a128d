/** Commands of the meta shard that add and remove nodes, and relocate replicas. */
import type { NodeId, ShardId } from '@seriatim/multiraft';
import type { ReplicaPlacement } from '../../contracts/cluster.ts';
import { type Member, memberOf, NODES_MAX } from '../membership.ts';
import type { MetaTables, NextIds } from '../meta-tables.ts';
import { DONE, type Done, heldReplicas, LOST_IDS, type Refused, refused, type Stamp } from '../model.ts';
import { sendingAdvice } from '../sending-topic.ts';

/** Fencing tokens skip at least this many generations, even if the clock is behind. */
const LOST_GENERATIONS = 1_000;

/** Lets a node join. The node then asks for replicas, like one that has lost its disk. */
export function addNode(
  tables: MetaTables,
  { node, address }: { readonly node: NodeId; readonly address: string },
): Done | Refused {
  const { members } = tables;
  const known = memberOf(tables.membership, node);
  const rival = members.find((one) => one.id !== node && one.address === address);
  if (rival !== undefined)
    return conflict(`node ${rival.id} has the address ${address}; choose another port`);
  if (known === undefined) {
    if (members.length >= NODES_MAX) return conflict(`a cluster has at most ${NODES_MAX} nodes`);
    const placed = tables.newReplica(node);
    tables.metaReplicas = [...tables.metaReplicas, placed];
    tables.putMembers([
      ...members,
      { id: node, address, state: 'active', votes: false, since: placed.replica },
    ]);
    return DONE;
  }
  if (known.state !== 'active')
    return conflict(`node ${node} is ${known.state}; cancel its drain to keep it`);
  if (known.address === address) return DONE;
  if (tables.nodes.has(node)) return conflict(`node ${node} exists at ${known.address}; choose another id`);
  tables.changeMember(node, { address });
  return DONE;
}

/** Begins or cancels the drain of a node. Refuses if its replicas would have nowhere to go. */
export function setNodeState(
  tables: MetaTables,
  { node, state }: { readonly node: NodeId; readonly state: Member['state'] },
): Done | Refused {
  if (memberOf(tables.membership, node) === undefined) {
    return refused('UNKNOWN_NODE', `the cluster has no node ${node}`);
  }
  // A node that has never started holds nothing.
  if (state !== 'active' && tables.nodes.has(node)) {
    const left = tables.members.filter((one) => one.id !== node && one.state === 'active').length;
    const topic = tables.placedTopics().find(({ replicas }) => replicas > left);
    if (left === 0) return conflict(`node ${node} is the last active node; add another one first`);
    if (topic !== undefined) {
      return conflict(
        `topic "${topic.name}" needs ${topic.replicas} nodes, and only ${left} would be left without node ${node}; add a node first${sendingAdvice(topic)}`,
      );
    }
  }
  tables.changeMember(node, { state });
  return DONE;
}

/** Names the voters of the meta shard, unless the membership has changed since `version`. */
export function setMetaVoters(
  tables: MetaTables,
  { version, voters }: { readonly version: number; readonly voters: readonly NodeId[] },
): Done {
  if (tables.membership?.version !== version) return DONE;
  tables.putMembers(tables.members.map((one) => ({ ...one, votes: voters.includes(one.id) })));
  return DONE;
}

/** Last stage of a removal. Does nothing if the node has a replica, or `version` is not current. */
export function forgetNode(
  tables: MetaTables,
  { version, node }: { readonly version: number; readonly node: NodeId },
): Done {
  if (tables.membership?.version === version && !tables.hasReplicas(node)) tables.dropNodes([node]);
  return DONE;
}

/**
 * Begins to relocate a replica. The old one stays open until the operation ends. `from` is null for
 * a partition that has too few replicas. Does nothing if the relocation is no longer possible.
 */
export function moveReplica(
  tables: MetaTables,
  command: { readonly shard: ShardId; readonly from: NodeId | null; readonly to: NodeId } & Stamp,
): Done {
  const { shard, from, to } = command;
  const owner = tables.owners.get(shard);
  if (owner === undefined || tables.operationOf('moveReplica', command.token) !== undefined) return DONE;
  const { replicas, leaving = [] } = owner.partition;
  const old = replicas.find(({ node }) => node === from);
  const hasPlace = from === null ? replicas.length < owner.topic.replicas : old !== undefined;
  const isFree =
    memberOf(tables.membership, to)?.state === 'active' && replicas.every(({ node }) => node !== to);
  if (!hasPlace || !isFree) return DONE;
  // A replica that was leaving still has its files, so it can come back.
  const next = leaving.find(({ node }) => node === to) ?? tables.newReplica(to);
  tables.changePartition(shard, {
    replicas: old === undefined ? [...replicas, next] : replicas.map((one) => (one === old ? next : one)),
    leaving: leaving.filter((one) => one !== next).concat(old ?? []),
  });
  beginRelocation(tables, command);
  return DONE;
}

/** Makes the replica on `node` the preferred leader of its partition. */
export function preferLeader(
  tables: MetaTables,
  { shard, node }: { readonly shard: ShardId; readonly node: NodeId },
): Done {
  const replicas = [...(tables.owners.get(shard)?.partition.replicas ?? [])];
  replicas.sort((a, b) => Number(b.node === node) - Number(a.node === node));
  tables.changePartition(shard, { replicas });
  return DONE;
}

/** Removes nodes at once, with their replicas. Only a recovery does this. */
export function dropLostNodes(
  tables: MetaTables,
  command: { readonly nodes: readonly NodeId[] } & Stamp,
): Done {
  const survives = ({ node }: ReplicaPlacement): boolean => !command.nodes.includes(node);
  for (const { topic, partition } of [...tables.owners.values()]) {
    const { shard } = partition;
    if (heldReplicas(partition).every(survives)) continue;
    const left = heldReplicas(partition).filter(survives);
    const to = left[0]?.node;
    tables.changePartition(shard, {
      replicas: left.slice(0, topic.replicas),
      leaving: to === undefined ? undefined : left.slice(topic.replicas),
    });
    if (to !== undefined) beginRelocation(tables, { ...command, shard, from: null, to });
  }
  tables.dropNodes(command.nodes, LOST_IDS);
  for (const kind of [
    'replica',
    'producer',
    'subscription',
    'repair',
    'operation',
    'epochOffset',
  ] satisfies (keyof NextIds)[]) {
    tables.next[kind] += LOST_IDS;
  }
  return DONE;
}

/**
 * Lifts all fencing tokens above those of a history that is lost. That history may have moved
 * groups and reset subscriptions, so only the first part of a token can do it. The time orders two
 * histories that know nothing of each other, such as two restores of one backup.
 */
export function raiseTokens(tables: MetaTables, { time }: { readonly time: number }): Done {
  tables.generationOffset = Math.max((tables.generationOffset ?? 0) + LOST_GENERATIONS, Math.floor(time));
  tables.isRestored = undefined;
  return DONE;
}

/** Also ends any earlier relocation of the shard, which checked an outdated placement. */
function beginRelocation(tables: MetaTables, command: Parameters<typeof moveReplica>[1]): void {
  const { shard, from, to, time } = command;
  const topic = tables.owners.get(shard)?.topic;
  if (topic === undefined) return;
  for (const one of tables.operations.values()) {
    if (one.kind === 'moveReplica' && one.shard === shard && one.state === 'running')
      tables.endOperation(one, time);
  }
  const about = { topic: topic.id, name: topic.name, shard, from, to };
  tables.putOperation({ kind: 'moveReplica', ...tables.newOperation(command), ...about });
}

const conflict = (message: string): Refused => refused('NODE_CONFLICT', message);
