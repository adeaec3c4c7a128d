import type { DescribeClusterResponse } from '@seriatim/protocol';

/** A node, by its id or by its advertised address. Several nodes might advertise one address. */
export type NodeName = number | string;

/** A view with more topics forgets the unused ones. No node tells it of a deleted topic. */
export const KEPT_TOPICS_MAX = 1_000;
/** A topic is unused if nobody has asked for it or described it for this long. */
export const UNUSED_MILLISECONDS: number = 10 * 60_000;

interface KnownLeader {
  /** 0: an answer gave only the address, and that does not identify a node. */
  readonly node: number;
  readonly address: string;
  readonly term: number;
}

/**
 * What this client knows about the cluster: its nodes, and the leader of each partition. If the
 * view is outdated, a request first goes to the wrong node. Its result is still correct.
 */
export class ClusterView {
  /** The bootstrap addresses, which the application gave. */
  readonly endpoints: readonly string[];
  readonly #addresses = new Map<number, string>();
  readonly #leaders = new Map<string, Map<number, KnownLeader>>();
  readonly #partitions = new Map<string, number>();
  /** Addresses that nodes have advertised. A bootstrap address may be another name of a node. */
  readonly #advertised = new Set<string>();
  #candidates: readonly string[];
  #newestIndex = 0;
  /** Topics that have not been used since `#sweptAt`. */
  #unused = new Set<string>();
  #sweptAt = Number.NEGATIVE_INFINITY;

  /** `bootstrap`: addresses (host:port) to begin with, at least one. */
  constructor(bootstrap: readonly string[]) {
    this.endpoints = [...new Set(bootstrap)];
    this.#candidates = this.endpoints;
  }

  /** All addresses to try: first the advertised addresses, then the bootstrap addresses. */
  get candidates(): readonly string[] {
    return this.#candidates;
  }

  /**
   * Changes which bootstrap address comes first among the candidates, so that clients which can't
   * reach the advertised addresses spread over their endpoints. `random` is from 0 to below 1.
   */
  rotateBootstrap(random: number): void {
    const advertised = this.#candidates.filter((address) => this.#advertised.has(address));
    const others = this.#candidates.filter((address) => !this.#advertised.has(address));
    const first = Math.floor(random * others.length);
    this.#candidates = [...advertised, ...others.slice(first), ...others.slice(0, first)];
  }

  /** Forgets everything but the bootstrap addresses. */
  clear(): void {
    for (const known of [this.#addresses, this.#leaders, this.#partitions, this.#advertised]) known.clear();
    this.#candidates = this.endpoints;
    this.#newestIndex = 0;
  }

  /** @internal Call this now and then. `now` is in monotonic milliseconds. */
  forgetUnused(now: number): void {
    if (this.#partitions.size <= KEPT_TOPICS_MAX || now - this.#sweptAt < UNUSED_MILLISECONDS) return;
    for (const topic of this.#unused) {
      this.#partitions.delete(topic);
      this.#leaders.delete(topic);
    }
    this.#unused = new Set(this.#partitions.keys());
    this.#sweptAt = now;
  }

  /** True if the address is a candidate, or an answer has named it as a leader. */
  knows(address: string): boolean {
    if (this.#candidates.includes(address)) return true;
    for (const partitions of this.#leaders.values()) {
      for (const leader of partitions.values()) if (leader.address === address) return true;
    }
    return false;
  }

  /**
   * A last resort: makes the bootstrap addresses of removed nodes candidates again, because new
   * nodes might use these addresses. Returns false if there is no such address.
   */
  restoreBootstrap(): boolean {
    const removed = this.endpoints.filter((address) => !this.#candidates.includes(address));
    for (const address of removed) this.#advertised.add(address);
    this.#candidates = [...this.#candidates, ...removed];
    return removed.length > 0;
  }

  /** Applies a node's description of the cluster. It ignores leaders of outdated terms. */
  learn(description: DescribeClusterResponse): void {
    this.#learnNodes(description);
    for (const { topic, partition, leader, term } of description.partitions) {
      this.#exists(topic, partition);
      const known = this.#leaders.get(topic)?.get(partition);
      if (known !== undefined && known.term > term) continue;
      const address = this.#addresses.get(leader);
      if (address !== undefined) this.#set(topic, partition, { node: leader, address, term });
      else if (leader === 0) this.#leaders.get(topic)?.delete(partition);
    }
  }

  /** The number of known partitions of the topic. A description of the cluster never lowers it. */
  partitions(topic: string): number {
    this.#unused.delete(topic);
    return this.#partitions.get(topic) ?? 0;
  }

  /** A topic can have fewer partitions than before, if somebody has deleted and created it. */
  setPartitions(topic: string, partitions: number): void {
    this.#unused.delete(topic);
    this.#partitions.set(topic, partitions);
  }

  /** Address of the partition's leader; undefined: not known. */
  leader(topic: string, partition: number): string | undefined {
    this.#unused.delete(topic);
    return this.#leaders.get(topic)?.get(partition)?.address;
  }

  /** Address of the node that leads all partitions of the topic; undefined: none is known to. */
  soleLeader(topic: string): string | undefined {
    const address = this.leader(topic, 0);
    for (let partition = this.partitions(topic) - 1; partition > 0; partition--) {
      if (this.leader(topic, partition) !== address) return undefined;
    }
    return address;
  }

  /** Id of the partition's leader; undefined: not known. */
  leaderNode(topic: string, partition: number): number | undefined {
    return this.#leaders.get(topic)?.get(partition)?.node || undefined;
  }

  /** Notes the leader that an answer named. */
  learnLeader(topic: string, partition: number, leader: NodeName): void {
    const address = typeof leader === 'string' ? leader : this.#addresses.get(leader);
    if (address === undefined || address === '') return;
    const known = this.#leaders.get(topic)?.get(partition);
    if (known?.address === address && (leader === address || leader === known.node)) return;
    const node = typeof leader === 'number' ? leader : this.onlyNodeAt(address);
    this.#set(topic, partition, { node, address, term: known?.term ?? 0 });
  }

  /** Forgets a leader that refused or failed. */
  forgetLeader(topic: string, partition: number, leader: NodeName): void {
    const partitions = this.#leaders.get(topic);
    const known = partitions?.get(partition);
    if (known?.address === leader || known?.node === leader) partitions?.delete(partition);
  }

  /** The advertised address of a node, where known. */
  address(node: number): string | undefined {
    return this.#addresses.get(node);
  }

  /** The id of the node that advertises this address; 0: no node does, or several do. */
  onlyNodeAt(address: string): number {
    const [first, second] = [...this.#addresses].filter(([, known]) => known === address);
    return first !== undefined && second === undefined ? first[0] : 0;
  }

  /**
   * Every description can add nodes, but only the newest can remove nodes. So a stale description
   * removes no current node. And a recovered cluster, whose index is lower, can still add nodes.
   */
  #learnNodes({ metaIndex, nodes }: DescribeClusterResponse): void {
    const listed = new Set<string>();
    for (const { id, address } of nodes) {
      if (address === '') continue;
      listed.add(address);
      this.#advertised.add(address);
      this.#addresses.set(id, address);
    }
    if (listed.size === 0) return;
    this.#candidates = [...new Set([...this.#advertised, ...this.#candidates])];
    if (metaIndex < this.#newestIndex) return;
    for (const address of this.#advertised) if (!listed.has(address)) this.#forget(address);
    this.#newestIndex = metaIndex;
  }

  #forget(address: string): void {
    this.#advertised.delete(address);
    this.#candidates = this.#candidates.filter((candidate) => candidate !== address);
    for (const [id, known] of this.#addresses) if (known === address) this.#addresses.delete(id);
    for (const [topic, partitions] of this.#leaders) {
      for (const partition of partitions.keys()) this.forgetLeader(topic, partition, address);
    }
  }

  #exists(topic: string, partition: number): void {
    if (partition >= this.partitions(topic)) this.#partitions.set(topic, partition + 1);
  }

  #set(topic: string, partition: number, leader: KnownLeader): void {
    this.#exists(topic, partition);
    let partitions = this.#leaders.get(topic);
    if (partitions === undefined) {
      partitions = new Map();
      this.#leaders.set(topic, partitions);
    }
    partitions.set(partition, leader);
  }
}
