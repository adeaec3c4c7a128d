import {
  CONSUME_EVENT_CODE_ALL_ANSWERED,
  CONSUME_EVENT_CODE_HANDED_OVER,
  CONSUME_EVENT_KIND_ATTACHED,
  CONSUME_EVENT_KIND_DRAINING,
  CONSUME_EVENT_KIND_FELL_BEHIND,
  CONSUME_EVENT_KIND_HELD,
  CONSUME_EVENT_KIND_LEADER_CHANGED,
  CONSUME_EVENT_KIND_LEASE_LOST,
  CONSUME_ROWS_MAX,
  type ConsumeEvent,
  type ConsumeOpen,
  type RefusalError,
} from '@seriatim/protocol';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { requireFeatureLevel } from '../connection/feature-level.ts';
import { isRetryable, SeriatimError, toSeriatimError, UnreachableError } from '../contracts/error.ts';
import type { TimerKind } from '../contracts/ports.ts';
import { Backoff } from '../runtime/backoff.ts';
import type { StreamConfig } from './consumer-config.ts';
import type { Demand } from './demand.ts';
import type { Lease } from './lease.ts';
import type { LeaseRegistry } from './lease-registry.ts';
import { NewLeaders } from './new-leaders.ts';
import { type DeliveryListener, NodeStream, type StreamOwner } from './node-stream.ts';
import { type ConsumerStatus, StatusWatch } from './status-watch.ts';
import { type StreamNode, StreamNodes } from './stream-nodes.ts';

/** How often to ask the cluster while a partition has no stream, or a lease has no leader. */
const SEARCH = { first: 50, max: 500 };

/** How long to ask for the topic before an error is reported. Then the consumer asks again. */
const FIND_MILLISECONDS = 2_000;

/**
 * A stream without any answer is replaced after this time. A proxy that answers pings itself might
 * have passed it to a frozen node.
 */
const ANSWER_MILLISECONDS = 5_000;

/**
 * How long a stream may wait for its answers before another one replaces it. A hand-over that fails
 * holds answers back for up to 1.4 s with the default election timeout. The wait can't be much
 * longer, because a new leader keeps the leases for two seconds.
 */
const REPLACE_MILLISECONDS_MAX = 1_500;
/** The same limit in a fail-over. Its groups have stood still for an election already. */
const FAILOVER_REPLACE_MILLISECONDS_MAX = 100;

/** Who the consumer is, and what it asks for. */
interface ConsumerIdentity {
  readonly topic: string;
  readonly subscription: string;
  readonly consumer: string;
  readonly session: string;
  readonly groupMessagesMax: number;
  readonly steps: boolean;
}

/** What {@link ConsumerStreams} reports to the consumer. */
export interface ConsumerStreamsListener extends DeliveryListener {
  /** A stream works: the first one, or the first after `disconnected`. */
  connected(address: string): void;
  /** These partitions have been missing for a while. `error` is about the first one. */
  partial(missingPartitions: readonly number[], error: SeriatimError): void;
  /** All partitions are served again after `partial`. */
  complete(): void;
  /** There has been no connection for a while. */
  disconnected(error: SeriatimError): void;
  attached(partition: number, address: string): void;
  detached(partition: number, address: string): void;
  fellBehind(event: ConsumeEvent): void;
  /** The lease is over; `code` says why. */
  lost(lease: Lease, code: string): void;
  streamError(address: string, error: SeriatimError): void;
  /** The consumer can't continue. */
  failed(error: SeriatimError): void;
}

/**
 * Opens a consumer's streams: one to each node that leads a partition, all with the same session.
 * If a leader changes or a stream breaks, the leases wait here. The `open` of the next stream names
 * them, and the new leader answers each with a new token or with LEASE_LOST.
 *
 * Only the first request of a stream has `open`. So if a stream to the new leader exists already,
 * a new stream replaces it. The `open` also names the old stream's leases, so they continue. The
 * old stream first gets the answers to its settlements, so that no outcome stays unknown.
 *
 * Each `open` names its node, so the stream reaches that node through any address of the cluster.
 */
export class ConsumerStreams implements StreamOwner {
  readonly #cluster: ClusterConnection;
  readonly #config: StreamConfig;
  readonly #identity: ConsumerIdentity;
  readonly #leases: LeaseRegistry;
  readonly #listener: ConsumerStreamsListener;
  readonly #nodes: StreamNodes;
  /** Partitions whose new leader does not know this consumer's leases yet. */
  readonly #unresumed = new Set<number>();
  /** Partitions whose leader waited for this consumer's leases when it attached last. */
  readonly #awaiting = new Set<number>();
  /**
   * Partitions that lost their leader or their stream unexpectedly, until a leader resumes them.
   */
  readonly #failingOver = new Set<number>();
  readonly #newLeaders: NewLeaders;
  readonly #search: Backoff;
  readonly #watch: StatusWatch;
  #cancelPass: (() => void) | null = null;
  #passAt = Number.POSITIVE_INFINITY;
  /** The generation of the cluster that gave the leases. */
  #generation = 0;
  /** Rises with each stream, so that a node can refuse one that its replacement overtook. */
  #streamNumber = 0;
  #started = false;
  #isClosing = false;
  #closed = false;
  #onLeft: (() => void) | null = null;

  constructor(
    cluster: ClusterConnection,
    config: StreamConfig,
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
    this.#newLeaders = new NewLeaders(cluster, {
      topic: identity.topic,
      leaderOf: (partition) => this.#leader(partition),
      connectionTo: (node) => this.#nodes.linkToId(node).connection,
      openFor: (node) => openOf(identity, node, ++this.#streamNumber, [], []),
    });
    this.#search = new Backoff(SEARCH, cluster.clock);
    this.#watch = new StatusWatch(cluster.clock);
  }

  get status(): ConsumerStatus {
    const served = this.#served;
    const all = Array(this.#cluster.view.partitions(this.#identity.topic)).keys();
    const missingPartitions = [...all].filter((partition) => !served.has(partition));
    const state = missingPartitions.length > 0 ? 'partial' : 'connected';
    return { state: this.#nodes.up ? state : 'disconnected', missingPartitions };
  }

  /** Begins to consume, if it has not yet. */
  start(): void {
    if (this.#started || this.#closed) return;
    this.#started = true;
    this.#nodes.noteState();
    void this.#find();
  }

  /** Sends all collected settlements. */
  flush(): void {
    for (const { stream } of this.#nodes) stream?.flush();
  }

  /** Tells each node that the consumer closes: now, and with each later stream. */
  announceClose(): void {
    this.#isClosing = true;
    for (const { stream } of this.#nodes) stream?.announceClose();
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
      this.#checkLeft();
    });
  }

  /** Call it after {@link leave}. See {@link NewLeaders}. */
  leaveNewLeaders(): Promise<void> {
    return this.#newLeaders.leave();
  }

  /** Ends every stream at once. */
  cancel(): void {
    this.#newLeaders.cancel();
    this.#stop();
    this.#nodes.cancel();
    this.#checkLeft();
  }

  event(stream: NodeStream, event: ConsumeEvent): void {
    const node = this.#nodes.withStream(stream);
    if (node === undefined) return;
    this.#nodes.succeeded(node);
    if (this.#watch.connects()) this.#listener.connected(stream.address);
    const { partition, group, routeEpoch, tokenEpoch, tokenCounter } = event;
    switch (event.kind) {
      case CONSUME_EVENT_KIND_ATTACHED:
        // If an old stream is still attached, it has the leases: wait for its LEADER_CHANGED.
        if (event.awaitsResume && !this.#served.has(partition)) this.#unresumed.add(partition);
        if (event.awaitsResume) this.#awaiting.add(partition);
        else this.#awaiting.delete(partition);
        stream.attached.add(partition);
        this.#newLeaders.reached(partition);
        this.#cluster.view.learnLeader(this.#identity.topic, partition, node.id);
        this.#report();
        this.#listener.attached(partition, stream.address);
        if (this.#unresumed.has(partition) || this.#leases.hasUnnamed(partition)) this.#passWithin(0);
        else this.#failingOver.delete(partition);
        return;
      case CONSUME_EVENT_KIND_HELD: {
        const lease = this.#leases.findDetached(partition, group, routeEpoch);
        if (lease === undefined) return;
        this.#leases.resume(lease, stream, tokenEpoch, tokenCounter);
        lease.resume(this.#cluster.clock.now());
        return;
      }
      case CONSUME_EVENT_KIND_LEASE_LOST:
        this.#leaseLost(event);
        return;
      case CONSUME_EVENT_KIND_FELL_BEHIND:
        this.#listener.fellBehind(event);
        return;
      case CONSUME_EVENT_KIND_LEADER_CHANGED:
        this.#leaderChanged(node, stream, event);
        return;
      case CONSUME_EVENT_KIND_DRAINING:
        stream.ignoresFurtherRows = event.code === CONSUME_EVENT_CODE_ALL_ANSWERED;
        stream.flush();
        this.#passWithin(SEARCH.first);
        return;
    }
  }

  answered(): void {
    this.#passWithin(0);
  }

  ended(stream: NodeStream, error: RefusalError | null): void {
    const node = this.#nodes.withStream(stream);
    if (node === undefined) return;
    node.stream = null;
    if (!stream.ignoresFurtherRows) for (const partition of stream.attached) this.#failingOver.add(partition);
    this.#detachAll(stream);
    if (this.#closed) {
      this.#checkLeft();
      return;
    }
    this.#nodes.noteState();
    // It is normal that an advertised address does not work from here. A relay comes next.
    const isAdvertised = !this.#cluster.view.endpoints.includes(node.dialled);
    const fallsBack = isAdvertised && !node.heard && error instanceof UnreachableError;
    const pause = fallsBack && node.error === null ? 0 : node.backoff.failed();
    node.retryAt = this.#cluster.clock.now() + pause;
    const failure = toSeriatimError(
      error ?? new SeriatimError('SHUTTING_DOWN', `${stream.address} ended the stream`),
      { topic: this.#identity.topic, address: stream.address },
    );
    if (error instanceof UnreachableError) this.#cluster.link(node.dialled).failed(error);
    this.#nodes.lastError = failure;
    node.error = failure;
    // Only this consumer uses the session, so SESSION_REPLACED is about its own older stream.
    const { code } = failure;
    if (!(error instanceof UnreachableError || code === 'SESSION_REPLACED' || isRetryable(code))) {
      this.#fail(failure);
      return;
    }
    if (!fallsBack) this.#listener.streamError(stream.address, failure);
    this.#passWithin(pause);
  }

  /** Waits until the topic can be described, then starts to open streams. */
  async #find(): Promise<void> {
    const { topic } = this.#identity;
    const { timeout: timeoutMilliseconds } = this.#config;
    const limits = { timeout: timeoutMilliseconds || FIND_MILLISECONDS };
    while (!this.#closed) {
      try {
        await this.#cluster.retrying('DescribeTopic', limits, async (attempt) => {
          const { connection } = attempt;
          const found = await connection.call('DescribeTopic', { name: topic }, attempt.timeoutMilliseconds);
          this.#cluster.view.setPartitions(topic, found.partitions.length);
          await requireFeatureLevel(connection, FIND_MILLISECONDS);
        });
        break;
      } catch (error) {
        const failure = toSeriatimError(error, { topic });
        if (this.#closed) return;
        if (timeoutMilliseconds > 0 || !isRetryable(failure.code)) {
          this.#fail(failure);
          return;
        }
        this.#listener.streamError('', failure);
        this.#nodes.lastError = failure;
        this.#report();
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
    if (this.#closed || this.#restartInNewCluster()) return;
    this.#endSilent();
    if (this.#closed) return;
    if (!this.#cluster.closed) this.#openMissing();
    await this.#cluster.refresh(this.#identity.topic);
    if (this.#closed || this.#restartInNewCluster()) return;
    if (!this.#cluster.closed) this.#openMissing();
    this.#report();
    const fatal = this.#nodes.fatalError(this.#identity.topic, this.#config.timeout);
    if (fatal !== null) this.#fail(fatal);
    else if (this.#complete) {
      this.#search.succeeded();
      this.#passWithin(this.#config.poll, 'check');
    } else this.#passWithin(this.#search.failed());
  }

  /** Ends the streams whose node is gone, although a proxy keeps them open. */
  #endSilent(): void {
    for (const { stream } of [...this.#nodes]) {
      if (stream === null || stream.checkAlive()) continue;
      stream.cancel();
      this.ended(stream, new UnreachableError('PEER_UNREACHABLE', `${stream.address} answers no ping`));
    }
  }

  /** Ends all leases in a new cluster, where they would settle other messages. True if it did. */
  #restartInNewCluster(): boolean {
    if (this.#generation === this.#cluster.identity.generation) return false;
    this.#nodes.cancel();
    for (const lease of [...this.#leases.all()]) this.#listener.lost(lease, 'WRONG_CLUSTER');
    this.#unresumed.clear();
    this.#failingOver.clear();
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
    if (this.#unresumed.size > 0) return false;
    return partitions > 0 && this.#served.size >= partitions && this.#leases.detachedPartitions.length === 0;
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
    const wanted = new Map<number, number>();
    const again = new Set<number>();
    for (let partition = 0; partition < view.partitions(topic); partition++) {
      const leader = this.#leader(partition);
      if (leader === undefined) continue;
      wanted.set(leader, (wanted.get(leader) ?? 0) + 1);
      if (this.#unresumed.has(partition) || this.#leases.hasUnnamed(partition)) again.add(leader);
    }
    const now = clock.now();
    this.#nodes.share(wanted);
    const due = [...this.#nodes].filter((node) => wanted.has(node.id) && node.retryAt <= now);
    const isStuck = ({ heard, openedAt }: StreamNode): boolean =>
      !heard && now - openedAt >= ANSWER_MILLISECONDS;
    const opening = due.filter((node) => node.stream === null || again.has(node.id) || isStuck(node));
    for (const { stream } of opening) if (stream?.hasUnansweredRows) stream.awaitAnswers();
    const waiting = [...this.#nodes].filter(({ stream }) => stream !== null && stream.waitsSince !== null);
    for (const node of new Set([...opening, ...waiting])) {
      const isFailover = [...this.#failingOver].some((partition) => this.#leader(partition) === node.id);
      const left = waitLeft(node.stream, isFailover, now);
      if (left > 0) this.#passWithin(left);
      else this.#open(node);
    }
  }

  #leader(partition: number): number | undefined {
    return this.#cluster.view.leaderNode(this.#identity.topic, partition);
  }

  #open(node: StreamNode): void {
    const { topic } = this.#identity;
    const { clock, view } = this.#cluster;
    const before = node.stream;
    // The node has all leases of these partitions, even if a frozen leader's stream is still open.
    const known = new Set(
      [...(before?.attached ?? [])].filter((partition) => !this.#awaiting.has(partition)),
    );
    if (before !== null) {
      for (const partition of before.attached) view.learnLeader(topic, partition, node.id);
      this.#retire(before);
    }
    for (const partition of this.#unresumed)
      if (this.#leader(partition) === node.id) this.#unresumed.delete(partition);
    for (const lease of this.#leases.overdue(clock.now())) lease.expire();
    const named: Lease[] = [];
    for (const partition of this.#leases.detachedPartitions) {
      if (this.#leader(partition) !== node.id) continue;
      for (const lease of this.#leases.detached(partition)) {
        if (named.length === CONSUME_ROWS_MAX) break;
        named.push(lease);
      }
    }
    const { address, connection } = this.#nodes.linkTo(node);
    node.dialled = address;
    node.openedAt = clock.now();
    node.heard = false;
    // A stream that replaces another one opens at once. The next replacement must wait.
    node.retryAt = before === null ? 0 : clock.now() + SEARCH.first;
    const options = {
      address: view.address(node.id) ?? address,
      topic,
      connection,
      clock,
      config: this.#config,
      leases: this.#leases,
      subscription: this.#identity.subscription,
      account: node.account,
      listener: this.#listener,
      owner: this,
    };
    const unlisted = this.#expectedElsewhere(node.id).filter((one) => !known.has(one));
    const open = openOf(this.#identity, node.id, ++this.#streamNumber, named, unlisted);
    node.stream = new NodeStream(options, open, this.#isClosing);
    for (const lease of named) lease.named = node.stream;
  }

  /**
   * Partitions whose leases another stream still has, or that are not known to be led by `node`. It
   * may lead them when the `open` arrives, and must not conclude that this consumer has no leases
   * there. The consumer can get its first lease in a partition while the `open` is on its way.
   */
  #expectedElsewhere(node: number): readonly number[] {
    const inView = Array(this.#cluster.view.partitions(this.#identity.topic)).keys();
    const all = [...inView, ...this.#unresumed, ...this.#leases.detachedPartitions];
    return [...new Set([...this.#served, ...all.filter((partition) => this.#leader(partition) !== node)])];
  }

  #leaseLost(event: ConsumeEvent): void {
    const { partition, group, routeEpoch, tokenEpoch, tokenCounter, code } = event;
    const { topic } = this.#identity;
    const detached = this.#leases.findDetached(partition, group, routeEpoch);
    const same = detached?.tokenEpoch === tokenEpoch && detached.tokenCounter === tokenCounter;
    if (same && code === 'NOT_LEADER') {
      detached.named = null;
      if (event.leaderAddress === '') this.#passWithin(SEARCH.first);
      else {
        this.#cluster.view.learnLeader(topic, partition, event.leaderNode || event.leaderAddress);
        this.#passWithin(0);
      }
      return;
    }
    const lease = same ? detached : this.#leases.find(partition, tokenEpoch, tokenCounter);
    if (lease !== undefined) this.#listener.lost(lease, lease.noteLoss(event));
  }

  #leaderChanged({ id }: StreamNode, stream: NodeStream, event: ConsumeEvent): void {
    const { partition, leaderNode, leaderAddress } = event;
    const { topic } = this.#identity;
    const { view } = this.#cluster;
    view.forgetLeader(topic, partition, id);
    view.learnLeader(topic, partition, leaderNode || leaderAddress);
    const isHandedOver = event.code === CONSUME_EVENT_CODE_HANDED_OVER;
    for (const lease of this.#leases.detach(stream, partition, isHandedOver))
      this.#listener.lost(lease, 'LEASE_TAKEN');
    this.#leases.unname(stream, partition);
    // Otherwise the partition is new, and this consumer has no leases there.
    if (stream.attached.delete(partition)) {
      if (!isHandedOver) this.#failingOver.add(partition);
      if (!this.#served.has(partition)) this.#newLeaders.changed(partition);
      this.#unresumed.add(partition);
      this.#listener.detached(partition, stream.address);
    }
    // Several leaders may change at once; one pass handles them all.
    this.#passWithin(0);
  }

  /**
   * Ends a stream that another one replaces. Its leases and its unsent settlements wait for that
   * one. Sent now, these settlements would get no answer, and their outcome would be unknown.
   */
  #retire(stream: NodeStream): void {
    stream.cancel();
    this.#detachAll(stream);
  }

  #detachAll(stream: NodeStream): void {
    for (const lease of this.#leases.detach(stream, null, stream.ignoresFurtherRows))
      this.#listener.lost(lease, 'LEASE_TAKEN');
    this.#leases.unname(stream);
    for (const partition of stream.attached) {
      this.#unresumed.add(partition);
      this.#listener.detached(partition, stream.address);
    }
    stream.attached.clear();
  }

  #report(): void {
    const { state, missingPartitions } = this.status;
    if (!this.#watch.isNews(state, this.#nodes.noteState())) return;
    const [first] = missingPartitions;
    if (state === 'disconnected')
      this.#listener.disconnected(this.#nodes.lastError ?? new SeriatimError('DEADLINE', 'no node answers'));
    else if (first === undefined) this.#listener.complete();
    else this.#listener.partial(missingPartitions, this.#nodes.troubleOf(this.#leader(first)));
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

  #checkLeft(): void {
    if (this.#onLeft === null) return;
    for (const { stream } of this.#nodes) if (stream !== null) return;
    this.#onLeft();
    this.#onLeft = null;
  }
}

/** For how many more milliseconds a stream may wait for its answers. */
function waitLeft(stream: NodeStream | null, isFailover: boolean, now: number): number {
  if (stream === null || stream.waitsSince === null || !stream.hasUnansweredRows) return 0;
  const limit = isFailover ? FAILOVER_REPLACE_MILLISECONDS_MAX : REPLACE_MILLISECONDS_MAX;
  return stream.waitsSince + limit - now;
}

/** Makes the `open` of a stream's first request, which names the leases to resume. */
function openOf(
  identity: ConsumerIdentity,
  node: number,
  streamNumber: number,
  named: readonly Lease[],
  unlistedPartitions: readonly number[],
): ConsumeOpen {
  const heads = named.map(({ head }) => head);
  return {
    ...identity,
    announces: true,
    exactBytes: true,
    node,
    streamNumber,
    unlistedPartitions,
    resumeGroups: named.map(({ group }) => group),
    resumePartitions: named.map(({ partition }) => partition),
    resumeRouteEpochs: named.map(({ routeEpoch }) => routeEpoch),
    resumeTokenEpochs: named.map(({ tokenEpoch }) => tokenEpoch),
    resumeTokenCounters: named.map(({ tokenCounter }) => tokenCounter),
    resumeSequences: named.map(({ last }) => last),
    resumeHeadOffsets: heads.map((head) => (head === null ? 0 : head.offset + 1)),
    resumeHeadAttempts: heads.map((head) => head?.attempt ?? 0),
    resumeSettledSequences: named.map(({ durableTo }) => durableTo),
  };
}
