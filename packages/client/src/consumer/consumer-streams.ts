import {
  CONSUME_EVENT_KIND_ATTACHED,
  CONSUME_EVENT_KIND_DRAINING,
  CONSUME_EVENT_KIND_FELL_BEHIND,
  CONSUME_EVENT_KIND_HELD,
  CONSUME_EVENT_KIND_LEADER_CHANGED,
  CONSUME_EVENT_KIND_LEASE_LOST,
  CONSUME_ROWS_MAX,
  type ConsumeEvent,
  type RefusalError,
} from '@seriatim/protocol';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { isRetryable, SeriatimError, toSeriatimError, UnreachableError } from '../contracts/error.ts';
import type { TimerKind } from '../contracts/ports.ts';
import { Backoff } from '../runtime/backoff.ts';
import type { ConsumerConfig } from './consumer-config.ts';
import type { Delivery } from './delivery.ts';
import type { Demand } from './demand.ts';
import type { Lease } from './lease.ts';
import type { LeaseRegistry } from './lease-registry.ts';
import { NodeStream, type NodeStreamListener } from './node-stream.ts';
import type { SentRow } from './settlement-ledger.ts';
import { type ConsumerIdentity, type ConsumerStreamsListener, openOf } from './stream-contracts.ts';
import { StreamHealth } from './stream-health.ts';
import { type StreamNode, StreamNodes } from './stream-nodes.ts';

/** How often to ask the cluster while a partition has no stream, or a lease has no leader. */
const SEARCH = { firstMilliseconds: 50, maxMilliseconds: 500 };

/** How long to ask for the topic before an error is reported. Then the consumer asks again. */
const FIND_MILLISECONDS = 2_000;

/**
 * Opens a consumer's streams: one to each node that leads a partition, all with the same session.
 * If a leader changes or a stream breaks, the leases wait here. The `open` of the next stream names
 * them, and the new leader answers each with a new token or with LEASE_LOST.
 *
 * Only the first request of a stream has `open`. So if a stream to the new leader exists already,
 * a new stream replaces it. The `open` also names the old stream's leases, so they continue.
 */
export class ConsumerStreams implements NodeStreamListener {
  readonly #cluster: ClusterConnection;
  readonly #config: ConsumerConfig;
  readonly #identity: ConsumerIdentity;
  readonly #leases: LeaseRegistry;
  readonly #listener: ConsumerStreamsListener;
  readonly #nodes: StreamNodes;
  /** Partitions whose new leader does not know this consumer's leases yet. */
  readonly #moved = new Set<number>();
  readonly #search: Backoff;
  #cancelPass: (() => void) | null = null;
  #passAt = Number.POSITIVE_INFINITY;
  /** The generation of the cluster that gave the leases. */
  #generation = 0;
  #started = false;
  #closed = false;
  #onLeft: (() => void) | null = null;
  readonly #health: StreamHealth;

  constructor(
    cluster: ClusterConnection,
    config: ConsumerConfig,
    identity: ConsumerIdentity,
    leases: LeaseRegistry,
    demand: Demand,
    listener: ConsumerStreamsListener,
  ) {
    this.#cluster = cluster;
    this.#config = config;
    this.#identity = identity;
    this.#leases = leases;
    this.#listener = listener;
    this.#nodes = new StreamNodes(cluster, demand, config.creditBytes);
    this.#search = new Backoff(SEARCH, cluster.clock);
    this.#health = new StreamHealth(config.timeoutMilliseconds);
  }

  /** Begins to consume, if it has not yet. */
  start(): void {
    if (this.#started || this.#closed) return;
    this.#started = true;
    this.#health.observe(this.#cluster.clock.now(), false);
    void this.#find();
  }

  /** Sends all collected settlements. */
  flush(): void {
    for (const { stream } of this.#nodes) stream?.flush();
  }

  /**
   * Sends the last settlements and leaves every stream. Resolves when the brokers have ended all
   * streams.
   */
  leave(): Promise<void> {
    this.#stop();
    return new Promise((resolve) => {
      this.#onLeft = resolve;
      for (const { stream } of this.#nodes) stream?.leave();
      this.#leftWhenQuiet();
    });
  }

  /** Ends every stream at once. */
  cancel(): void {
    this.#stop();
    this.#nodes.cancel();
    this.#leftWhenQuiet();
  }

  delivered(delivery: Delivery): void {
    this.#listener.delivered(delivery);
  }

  refused(sent: SentRow, code: string): void {
    this.#listener.refused(sent, code);
  }

  expired(lease: Lease): void {
    this.#listener.expired(lease);
  }

  event(stream: NodeStream, event: ConsumeEvent): void {
    const node = this.#nodes.withStream(stream);
    if (node === undefined) return;
    this.#succeeded(node);
    const { partition, group, routeEpoch, tokenEpoch, tokenCounter } = event;
    switch (event.kind) {
      case CONSUME_EVENT_KIND_ATTACHED:
        // If an old stream is still attached, it has the leases: wait for its LEADER_CHANGED.
        if (event.awaitsResume && !this.#served.has(partition)) this.#moved.add(partition);
        stream.attached.add(partition);
        this.#cluster.view.learnLeader(this.#identity.topic, partition, stream.address);
        this.#listener.attached(partition, stream.address);
        if (this.#moved.has(partition) || this.#leases.hasUnnamed(partition)) this.#passWithin(0);
        return;
      case CONSUME_EVENT_KIND_HELD: {
        const lease = this.#leases.findHomeless(partition, group, routeEpoch);
        if (lease !== undefined) this.#resumed(lease, stream, tokenEpoch, tokenCounter);
        return;
      }
      case CONSUME_EVENT_KIND_LEASE_LOST:
        this.#leaseLost(event);
        return;
      case CONSUME_EVENT_KIND_FELL_BEHIND:
        this.#listener.fellBehind(event);
        return;
      case CONSUME_EVENT_KIND_LEADER_CHANGED:
        this.#leaderChanged(stream, event);
        return;
      case CONSUME_EVENT_KIND_DRAINING:
        stream.flush();
        this.#passWithin(SEARCH.firstMilliseconds);
        return;
    }
  }

  ended(stream: NodeStream, error: RefusalError | null): void {
    const node = this.#nodes.withStream(stream);
    if (node === undefined) return;
    node.stream = null;
    this.#detachAll(stream);
    if (this.#closed) {
      this.#leftWhenQuiet();
      return;
    }
    this.#health.observe(this.#cluster.clock.now(), this.#nodes.up);
    const pause = node.backoff.failed();
    node.retryAt = this.#cluster.clock.now() + pause;
    const failure = toSeriatimError(
      error ?? new SeriatimError('SHUTTING_DOWN', `${stream.address} ended the stream`),
      { topic: this.#identity.topic, address: stream.address },
    );
    if (error instanceof UnreachableError) this.#cluster.link(stream.address).failed();
    if (!this.#health.mayGetBetter(failure, error instanceof UnreachableError)) {
      this.#fail(failure);
      return;
    }
    this.#listener.streamError(stream.address, failure);
    this.#passWithin(pause);
  }

  /** Waits until the topic can be described, then starts to open streams. */
  async #find(): Promise<void> {
    const { topic } = this.#identity;
    const { timeoutMilliseconds } = this.#config;
    const limits = { timeoutMilliseconds: timeoutMilliseconds || FIND_MILLISECONDS };
    while (!this.#closed) {
      try {
        await this.#cluster.retrying('DescribeTopic', limits, (attempt) =>
          attempt.connection.call('DescribeTopic', { name: topic }, attempt.timeoutMilliseconds),
        );
        break;
      } catch (error) {
        const failure = toSeriatimError(error, { topic });
        if (this.#closed) return;
        if (timeoutMilliseconds > 0 || !isRetryable(failure.code)) {
          this.#fail(failure);
          return;
        }
        this.#listener.streamError('', failure);
        this.#health.mayGetBetter(failure, true);
        this.#reportLoss();
      }
    }
    this.#generation = this.#cluster.identity.generation;
    await this.#pass();
  }

  /** Opens the missing streams, and schedules the next pass: soon if one is still missing. */
  async #pass(): Promise<void> {
    this.#cancelPass?.();
    this.#cancelPass = null;
    this.#passAt = Number.POSITIVE_INFINITY;
    if (this.#closed || this.#startsAfresh()) return;
    if (!this.#cluster.closed) this.#openMissing();
    await this.#cluster.refresh();
    if (this.#closed || this.#startsAfresh()) return;
    if (!this.#cluster.closed) this.#openMissing();
    this.#reportLoss();
    const late = this.#health.late(this.#cluster, this.#nodes.up);
    if (late !== null) this.#fail(late);
    else if (this.#complete) {
      this.#search.succeeded();
      this.#passWithin(this.#config.pollMilliseconds, 'check');
    } else this.#passWithin(this.#search.failed());
  }

  /** In a new cluster, the old leases would settle other messages. So they end here. */
  #startsAfresh(): boolean {
    if (this.#generation === this.#cluster.identity.generation) return false;
    this.#nodes.cancel();
    for (const lease of [...this.#leases.all()]) this.#listener.lost(lease, 'WRONG_CLUSTER');
    this.#moved.clear();
    void this.#find();
    return true;
  }

  /** The partitions that a stream is attached to. */
  get #served(): ReadonlySet<number> {
    return new Set([...this.#nodes].flatMap(({ stream }) => [...(stream?.attached ?? [])]));
  }

  /** True if each partition has a stream, and each leader knows this consumer's leases. */
  get #complete(): boolean {
    const partitions = this.#cluster.view.partitions(this.#identity.topic);
    if (this.#moved.size > 0) return false;
    return partitions > 0 && this.#served.size >= partitions && this.#leases.homelessPartitions.length === 0;
  }

  #passWithin(milliseconds: number, kind: TimerKind = 'pause'): void {
    const { clock } = this.#cluster;
    const at = clock.now() + milliseconds;
    if (this.#closed || at >= this.#passAt) return;
    this.#cancelPass?.();
    this.#passAt = at;
    this.#cancelPass = clock.schedule(milliseconds, () => void this.#pass(), kind);
  }

  #openMissing(): void {
    const { view, clock } = this.#cluster;
    const { topic } = this.#identity;
    const wanted = new Map<string, number>();
    const again = new Set<string>();
    for (let partition = 0; partition < view.partitions(topic); partition++) {
      const leader = view.leader(topic, partition);
      if (leader === undefined) continue;
      wanted.set(leader, (wanted.get(leader) ?? 0) + 1);
      if (this.#moved.has(partition) || this.#leases.hasUnnamed(partition)) again.add(leader);
    }
    const now = clock.now();
    this.#nodes.share(wanted);
    const due = [...this.#nodes].filter((node) => wanted.has(node.address) && node.retryAt <= now);
    const opening = due.filter((node) => node.stream === null || again.has(node.address));
    for (const node of opening) this.#open(node);
  }

  #open(node: StreamNode): void {
    const { topic } = this.#identity;
    const { clock, view } = this.#cluster;
    const before = node.stream;
    if (before !== null) {
      before.flush();
      before.cancel();
      for (const partition of before.attached) view.learnLeader(topic, partition, node.address);
      this.#detachAll(before);
    }
    for (const partition of this.#moved)
      if (view.leader(topic, partition) === node.address) this.#moved.delete(partition);
    for (const lease of this.#leases.overdue(clock.now())) lease.expire();
    const named: Lease[] = [];
    for (const partition of this.#leases.homelessPartitions) {
      if (view.leader(topic, partition) !== node.address) continue;
      for (const lease of this.#leases.homeless(partition)) {
        if (named.length === CONSUME_ROWS_MAX) break;
        named.push(lease);
      }
    }
    node.heard = false;
    // A stream that replaces another one opens at once. The next replacement must wait.
    node.retryAt = before === null ? 0 : clock.now() + SEARCH.firstMilliseconds;
    const options = {
      address: node.address,
      topic,
      connection: this.#cluster.link(node.address).connection,
      clock,
      config: this.#config,
      leases: this.#leases,
      subscription: this.#identity.subscription,
      account: node.account,
      listener: this,
    };
    node.stream = new NodeStream(options, openOf(this.#identity, named));
    for (const lease of named) lease.named = node.stream;
  }

  #resumed(lease: Lease, stream: NodeStream, epoch: number, counter: number): void {
    this.#leases.resume(lease, stream, epoch, counter);
    lease.resume(this.#cluster.clock.now());
  }

  #leaseLost(event: ConsumeEvent): void {
    const { partition, group, routeEpoch, tokenEpoch, tokenCounter, code } = event;
    const { topic } = this.#identity;
    const homeless = this.#leases.findHomeless(partition, group, routeEpoch);
    const same = homeless?.tokenEpoch === tokenEpoch && homeless.tokenCounter === tokenCounter;
    if (same && code === 'NOT_LEADER') {
      homeless.named = null;
      if (event.leaderAddress === '') this.#passWithin(SEARCH.firstMilliseconds);
      else {
        this.#cluster.view.learnLeader(topic, partition, event.leaderAddress);
        this.#passWithin(0);
      }
      return;
    }
    const lease = same ? homeless : this.#leases.find(partition, tokenEpoch, tokenCounter);
    if (lease !== undefined) this.#listener.lost(lease, code);
  }

  #leaderChanged(stream: NodeStream, event: ConsumeEvent): void {
    const { partition, leaderAddress } = event;
    const { topic } = this.#identity;
    const { view } = this.#cluster;
    view.forgetLeader(topic, partition, stream.address);
    if (leaderAddress !== '' && leaderAddress !== stream.address)
      view.learnLeader(topic, partition, leaderAddress);
    for (const lease of this.#leases.detach(stream, partition)) this.#listener.lost(lease, 'LEASE_TAKEN');
    this.#leases.unname(stream, partition);
    // Otherwise the partition is new, and this consumer has no leases there.
    if (stream.attached.delete(partition)) {
      this.#moved.add(partition);
      this.#listener.detached(partition, stream.address);
    }
    // Several partitions may move at once; one pass handles them all.
    this.#passWithin(0);
  }

  #detachAll(stream: NodeStream): void {
    for (const lease of this.#leases.detach(stream)) this.#listener.lost(lease, 'LEASE_TAKEN');
    this.#leases.unname(stream);
    for (const partition of stream.attached) {
      this.#moved.add(partition);
      this.#listener.detached(partition, stream.address);
    }
    stream.attached.clear();
  }

  #succeeded(node: StreamNode): void {
    node.heard = true;
    node.backoff.succeeded();
    this.#cluster.link(node.address).succeeded();
    if (this.#health.succeeded()) this.#listener.connected(node.address);
  }

  #reportLoss(): void {
    const error = this.#health.disconnected(this.#cluster.clock.now(), this.#nodes.up);
    if (error !== null) this.#listener.disconnected(error);
  }

  #fail(error: SeriatimError): void {
    this.cancel();
    this.#listener.failed(error);
  }

  #stop(): void {
    this.#closed = true;
    this.#cancelPass?.();
    this.#cancelPass = null;
  }

  #leftWhenQuiet(): void {
    if (this.#onLeft === null) return;
    for (const { stream } of this.#nodes) if (stream !== null) return;
    this.#onLeft();
    this.#onLeft = null;
  }
}
