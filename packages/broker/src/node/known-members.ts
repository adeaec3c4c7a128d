import type { Clock, NodeId } from '@seriatim/multiraft';
import type { ReplicaId } from '@seriatim/raft';
import type { FormationAnswer } from '../control/member/formation.ts';
import { decodeFormationAnswer } from '../control/member/forming.ts';
import { FLOOR_LEVEL } from '../meta/levels.ts';
import { type Membership, memberOf } from '../meta/membership.ts';
import { pauseUnless } from '../runtime/deadline.ts';
import { type NodeConfig, splitAddress } from './config/config.ts';
import type { NodeStorage } from './disk/open-storage.ts';
import type { Links } from './peers.ts';

/** Pause between two rounds of questions, while no meta leader is connected. */
const ASK_MILLISECONDS = 1_000;

/** Ends a node that the cluster has removed. The node stops in order, with exit code 0. */
export class NodeRemoved extends Error {}

/** What {@link KnownMembers} needs of its node. */
export interface KnownMembersOptions {
  readonly config: NodeConfig;
  readonly clock: Clock;
  readonly storage: NodeStorage;
  readonly links: Links;
  readonly onFault: (error: Error) => void;
}

/**
 * The newest membership that this node has heard of. The node has links to exactly these members.
 * It can't rely on its meta replica alone: the meta leader may be a node that it does not know yet.
 * Without any membership, the setting `peers` names the members.
 */
export class KnownMembers {
  readonly #options: KnownMembersOptions;
  #current: Membership | null;
  /** Null until the node takes part in its cluster. */
  #linked: readonly NodeId[] | null = null;
  /** The node's meta replica; null until it has one. */
  metaReplica: ReplicaId | null = null;

  constructor(options: KnownMembersOptions) {
    this.#options = options;
    this.#current = options.storage.membership;
  }

  get current(): Membership | null {
    return this.#current;
  }

  /** The other members. */
  peers(): readonly NodeId[] {
    const { nodeId, peers } = this.#options.config;
    return (this.#current?.members ?? peers).flatMap(({ id }) => (id === nodeId ? [] : (id as NodeId)));
  }

  /** The other members that vote in the meta shard. The cluster can't work without most of them. */
  votingPeers(): readonly NodeId[] {
    return this.peers().filter((peer) => memberOf(this.#current, peer)?.votes ?? true);
  }

  /** Opens the links. From now on they follow the membership, and so does the disk. */
  connect(): void {
    const { config, links, onFault, storage } = this.#options;
    const peers = this.peers();
    for (const peer of this.#linked ?? []) if (!peers.includes(peer)) links.removePeer(peer);
    for (const peer of peers)
      for (const address of this.#addresses(peer)) links.addPeer(peer, splitAddress(address));
    this.#linked = peers;
    const membership = this.#current;
    if (membership === null) return;
    const own = memberOf(membership, config.nodeId as NodeId);
    const isRemoved = own === undefined || (this.metaReplica ?? own.since) < own.since;
    storage.store.identity.update({ membership }).then(() => {
      if (isRemoved) onFault(new NodeRemoved('this node was removed from the cluster'));
    }, onFault);
  }

  /** Stores the feature level, so that an earlier program changes nothing on this disk. */
  learnLevel(featureLevel: number): void {
    const { onFault, storage } = this.#options;
    const { identity } = storage.store;
    if (featureLevel < FLOOR_LEVEL || identity.current.featureLevel === featureLevel) return;
    identity.update({ featureLevel }).catch(onFault);
  }

  /** Takes a membership of this cluster if it is newer than the known one. */
  learn(membership: Membership | null): void {
    if (membership === null || membership.version <= (this.#current?.version ?? 0)) return;
    const own = this.#options.storage.store.identity.current.clusterId || this.#current?.clusterId;
    if (own !== undefined && own !== membership.clusterId) return;
    this.#current = membership;
    if (this.#linked !== null) this.connect();
  }

  /** Asks a node what it knows, and learns its membership. Null: it did not answer. */
  async ask(peer: NodeId): Promise<FormationAnswer | null> {
    for (const address of this.#addresses(peer)) {
      const status = await this.#options.links.status(peer, splitAddress(address), new Uint8Array(0));
      if (status.type !== 'answer') continue;
      const answer = decodeFormationAnswer(status.body);
      if (answer.type === 'formed') this.learn(answer.membership ?? null);
      return answer;
    }
    return null;
  }

  /** Asks for a newer membership after a peer has connected, and while `isInTouch` is false. */
  async watch(isInTouch: () => boolean, signal: AbortSignal): Promise<void> {
    signal.addEventListener('abort', () => {
      this.#linked = null;
    });
    // This node may have been removed and added again while a link was broken.
    const unasked = new Set<NodeId>();
    this.#options.links.onPeerState((peer, state) =>
      state === 'up' ? unasked.add(peer) : unasked.delete(peer),
    );
    while (!signal.aborted) {
      const peers = this.#linked?.filter((peer) => unasked.has(peer) || !isInTouch()) ?? [];
      await Promise.allSettled(peers.map(async (peer) => (await this.ask(peer)) && unasked.delete(peer)));
      await pauseUnless(this.#options.clock, ASK_MILLISECONDS, signal);
    }
  }

  /** The address in the settings, and the one in the membership. Either may be out of date. */
  #addresses(peer: NodeId): ReadonlySet<string> {
    const all = [...this.#options.config.peers, ...(this.#current?.members ?? [])];
    return new Set(all.flatMap(({ id, address }) => (id === peer ? address : [])));
  }
}
