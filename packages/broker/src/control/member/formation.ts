/**
 * A cluster is formed once, and a node that lost its disk never takes part as if it were new. The
 * decision is a pure function of what the node finds on its own disk and of what its peers answer.
 */
import type { NodeId } from '@seriatim/multiraft';
import type { Configuration, ReplicaId } from '@seriatim/raft';
import type { Identity } from '@seriatim/storage';
import { META_VOTERS_MAX, type Membership, memberOf } from '../../meta/membership.ts';

/** What a node finds on its own disk at start. */
export type OwnIdentity =
  | { readonly type: 'empty'; readonly bootNumber: number }
  /** `joinedBoot`: the last start at which it took part. */
  | {
      readonly type: 'formed';
      readonly clusterId: string;
      readonly bootNumber: number;
      readonly joinedBoot: number;
    }
  /**
   * It lost its data, recorded that durably, and has no new meta replica yet. `clusterId` is empty
   * if it does not know its cluster either. It then never begins a new one.
   */
  | { readonly type: 'lost'; readonly clusterId: string; readonly bootNumber: number };

/**
 * What a peer answers: it is empty, or it is formed. `seen` is the highest boot number of the
 * asking node that the peer knows (0: none). A peer stores that number durably before it exchanges
 * its first frame of consensus with the node. A question like this one does not count as a start.
 */
export type FormationAnswer =
  | { readonly type: 'empty' }
  | {
      readonly type: 'formed';
      readonly clusterId: string;
      readonly seen: number;
      readonly membership?: Membership | null;
    }
  /** It lost its identity and is not back yet: it belongs to this cluster, but remembers nobody. */
  | { readonly type: 'lost'; readonly clusterId: string };

/** What to do with these answers. */
export type FormationDecision =
  /**
   * Not enough is known yet: the nodes in `waitsFor` have not answered, or not with what is needed.
   */
  | { readonly type: 'wait'; readonly waitsFor: readonly NodeId[] }
  /** The cluster has no node with this id. It was removed, or nobody has added it yet. */
  | { readonly type: 'notMember' }
  /** All are empty and this is the lowest node: draw a cluster id, make it durable, start. */
  | { readonly type: 'draw' }
  /** Take part, in this cluster. */
  | { readonly type: 'start'; readonly clusterId: string }
  /**
   * Peers have seen a start of this node that its disk does not know. It must not vote with the
   * replicas on that disk. It records that durably and continues with `bootNumber`, which is above
   * all that peers have seen.
   */
  | {
      readonly type: 'lostIdentity';
      readonly clusterId: string;
      readonly seenBy: readonly NodeId[];
      readonly bootNumber: number;
    }
  /**
   * Nodes of different clusters are configured together; nothing starts until an operator has
   * corrected that.
   */
  | { readonly type: 'mismatch'; readonly clusterIds: readonly string[] };

/** What {@link decideFormation} looks at. */
export interface FormationFacts {
  readonly node: NodeId;
  /** The nodes in the settings. A node that is not among them never founds a cluster. */
  readonly configured: readonly NodeId[];
  readonly own: OwnIdentity;
  /** Answers of the peers that gave one. */
  readonly answers: ReadonlyMap<NodeId, FormationAnswer>;
  /** Peers without an answer have had enough time for one. */
  readonly waited: boolean;
  /** The newest membership that the node or a peer knows. It takes the place of `configured`. */
  readonly membership?: Membership | null | undefined;
  /** The meta replica on the node's disk. */
  readonly metaReplica?: ReplicaId | undefined;
  /** True: a formed node needs no majority, because an operator wants to recover the cluster. */
  readonly withoutMajority?: boolean | undefined;
}

/**
 * Decides.
 *
 * - An empty node needs the answer of every peer, since any of them may be the one that remembers
 *   it. But if a peer reports a membership, the node asks for new replicas at once.
 * - A formed node needs a majority of formed meta voters. It also gives all other peers
 *   time to answer. An empty peer knows nothing and does not count.
 *
 * This detects a directory that was restored from an old copy, if a peer answers that has seen a
 * later start. If all such peers are down, nothing can detect it, because the cluster must be able
 * to start without them. So never restore the directory of a single node.
 */
export function decideFormation(facts: FormationFacts): FormationDecision {
  const { node, own, answers, membership = null } = facts;
  const nodes = membership?.members.map(({ id }) => id) ?? facts.configured;
  if (!nodes.includes(node)) return { type: 'notMember' };
  const peers = nodes.filter((peer) => peer !== node);
  const forgetful = peers.filter((peer) => ['lost', undefined].includes(answers.get(peer)?.type));
  const formed = peers.filter((peer) => answers.get(peer)?.type === 'formed');
  const clusterIds = new Set<string>(own.type === 'empty' ? [] : [own.clusterId]);
  const seenBy: NodeId[] = [];
  let bootNumber = own.bootNumber;
  for (const peer of peers) {
    const answer = answers.get(peer);
    if (answer === undefined || answer.type === 'empty') continue;
    clusterIds.add(answer.clusterId);
    if (answer.type === 'lost') continue;
    if (answer.seen >= lowestLost(own)) seenBy.push(peer);
    bootNumber = Math.max(bootNumber, answer.seen + 1);
  }
  clusterIds.delete('');
  const [clusterId] = clusterIds;
  if (clusterIds.size > 1) return { type: 'mismatch', clusterIds: [...clusterIds].sort() };
  const since = memberOf(membership, node)?.since;
  const isNew = since !== undefined && (own.type === 'empty' || (facts.metaReplica ?? node) < since);
  if (clusterId !== undefined && (seenBy.length > 0 || own.type === 'lost' || isNew)) {
    return { type: 'lostIdentity', clusterId, seenBy, bootNumber };
  }
  if (own.type === 'formed') {
    const voters = nodes.filter((id) => memberOf(membership, id)?.votes ?? true);
    const present = voters.filter((id) => id === node || formed.includes(id));
    if (present.length * 2 <= voters.length && facts.withoutMajority !== true) {
      return { type: 'wait', waitsFor: peers.filter((peer) => !formed.includes(peer)) };
    }
    const silent = peers.filter((peer) => !answers.has(peer));
    if (silent.length > 0 && !facts.waited) return { type: 'wait', waitsFor: silent };
    return { type: 'start', clusterId: own.clusterId };
  }
  if (own.type === 'lost' || isNew) return { type: 'wait', waitsFor: peers };
  if (forgetful.length > 0) return { type: 'wait', waitsFor: forgetful };
  if (clusterId !== undefined) return { type: 'start', clusterId };
  const lowest = Math.min(node, ...peers) as NodeId;
  return lowest === node ? { type: 'draw' } : { type: 'wait', waitsFor: [lowest] };
}

/**
 * A peer that has seen this boot number or a higher one remembers more than this node's disk does.
 */
function lowestLost(own: OwnIdentity): number {
  switch (own.type) {
    case 'empty':
      return 1;
    case 'formed':
      // A start that fails raises the boot number too, but no peer has seen it.
      return own.joinedBoot + 1;
    case 'lost':
      return own.bootNumber;
  }
}

/**
 * What a node's identity file and journal say about it. `losses` lists the boot numbers at which
 * its journal was lost or void. They are stored durably before a higher boot number is used. A loss
 * is repaired once the journal has the new meta replica.
 */
export function ownIdentity(
  identity: Pick<Identity, 'clusterId' | 'bootNumber' | 'joinedBoot' | 'losses'>,
  hasMetaReplica: boolean,
): OwnIdentity {
  const { clusterId, bootNumber, joinedBoot, losses } = identity;
  if (losses.length > 0 && !hasMetaReplica) return { type: 'lost', clusterId, bootNumber };
  return clusterId === ''
    ? { type: 'empty', bootNumber }
    : { type: 'formed', clusterId, bootNumber, joinedBoot };
}

/**
 * The answer of a node with this identity to one whose highest boot number seen here is `seen` (0:
 * never).
 */
export function formationAnswer(own: OwnIdentity, seen: number): FormationAnswer {
  switch (own.type) {
    case 'empty':
      return { type: 'empty' };
    case 'formed':
      return { type: 'formed', clusterId: own.clusterId, seen };
    case 'lost':
      return { type: 'lost', clusterId: own.clusterId };
  }
}

/**
 * Members that every node of a new cluster starts the meta shard with: replica ids are node ids.
 */
export function firstMetaConfiguration(configured: readonly NodeId[]): Configuration {
  const replicas = [...configured]
    .sort((left, right) => left - right)
    .map((node) => node as number as ReplicaId);
  return {
    voters: replicas.slice(0, META_VOTERS_MAX),
    outgoing: [],
    learners: replicas.slice(META_VOTERS_MAX),
    learnersNext: [],
  };
}
