import type { EventEmitter } from 'node:events';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { GroupHaltedError, replacedCluster, type SeriatimError } from '../contracts/error.ts';
import { emitSafely } from '../runtime/emit-safely.ts';
import type { Guard } from './guarded-sends.ts';
import { isAwaited, type Lane, type Run, type RunRefusal, segmentsOf, TopicLanes } from './lane.ts';
import {
  abandonLane,
  dropRun,
  type FailureReason,
  failFromFirst,
  failHeld,
  failIndependent,
  failRun,
  failWaiting,
  haltsGroup,
  hasHaltingMessage,
  returnRun,
} from './lane-failure.ts';
import type { ProducerConfig } from './producer-config.ts';
import { haltedChannel, type ProducerEvents, retryChannel } from './producer-events.ts';
import type { SendCall } from './send-call.ts';

/** The producer assumes that no network or frozen node holds an attempt for longer than this. */
const ATTEMPT_DELAY_MILLISECONDS_MAX = 24 * 60 * 60 * 1000;
/** Up to this many topics stay active while they have nothing to send. */
export const QUIET_TOPICS_MAX = 16;

/** The lanes of a producer: for each group, the messages that wait or are in flight. */
export class ProducerLanes {
  readonly topics: Map<string, TopicLanes> = new Map();
  /** The topics that a round visits. Each topic with a queued lane is among them. */
  readonly active: Set<TopicLanes> = new Set();
  readonly #cluster: ClusterConnection;
  readonly #config: ProducerConfig;
  readonly #events: EventEmitter<ProducerEvents>;
  readonly #onReady: () => void;
  /** Independent calls that are held. They stay outside the lanes, so that they delay nobody. */
  readonly #held = new Set<SendCall>();
  /** Adds the messages that still linger, so that they fail together with the ones before them. */
  readonly beforeFailure: () => void;
  /** The last error that kept lanes from getting an identity, or null. */
  obstacle: FailureReason | null = null;
  /** Set after a newer instance of the named producer took over. */
  fenced: SeriatimError | null = null;
  /** Goes with each request. */
  guard: Guard | null = null;
  /** A topic has more lanes than the producer should remember: {@link forgetIdle} is due. */
  crowded = false;

  /** `onReady` is called when a lane can be sent. */
  constructor(
    cluster: ClusterConnection,
    config: ProducerConfig,
    events: EventEmitter<ProducerEvents>,
    onReady: () => void,
    beforeFailure: () => void,
  ) {
    this.#cluster = cluster;
    this.#config = config;
    this.#events = events;
    this.#onReady = onReady;
    this.beforeFailure = beforeFailure;
  }

  topic(name: string): TopicLanes {
    let topic = this.topics.get(name);
    if (topic === undefined) {
      topic = new TopicLanes(name, this.#cluster.backoff, this.#cluster.clock);
      this.topics.set(name, topic);
      this.active.add(topic);
      void this.#cluster.refresh(name);
    }
    return topic;
  }

  /** Appends the messages of a call to the lanes of their groups. */
  add(call: SendCall): void {
    const { groups } = call.order;
    const topic = this.topic(call.order.topic);
    if (call.independent && call.held) {
      this.#held.add(call);
      return;
    }
    let lane: Lane | null = null;
    for (let index = 0; index < call.length; index++) {
      const group = groups[index] as string;
      if (lane === null || lane.group !== group) lane = topic.lane(group);
      // The caller's equal string can now die young, so the garbage collector need not copy it.
      groups[index] = lane.group;
      if (lane.halted !== null && !call.independent) call.failed(index, lane.halted);
      else {
        lane.queueOf(call).append(call, index);
        this.ready(lane);
      }
    }
    if (this.#isCrowded(topic)) this.crowded = true;
  }

  /**
   * Queues a lane if it has something to send. A lane that is still queued needs a round too: the
   * last one may have ended before its message came.
   */
  ready(lane: Lane): void {
    lane.used = true;
    if (!lane.ready) return;
    if (!lane.queued) {
      const queue = lane.topic.queue(lane.partition);
      if (queue.empty) this.active.add(lane.topic);
      queue.push(lane);
    }
    this.#onReady();
  }

  /** Keeps the cost of a round independent of how many topics the producer has ever used. */
  deactivateQuietTopics(): void {
    if (this.active.size <= QUIET_TOPICS_MAX) return;
    for (const topic of this.active) if (!topic.hasQueuedLanes) this.active.delete(topic);
  }

  /** Puts a topic last. Otherwise its backlog would take every request that the limits allow. */
  endTurn(topic: TopicLanes): void {
    if (this.active.size > 1 && this.active.delete(topic)) this.active.add(topic);
  }

  /** Lets the lanes of a call go on after it was held. */
  release(call: SendCall): void {
    if (this.#held.delete(call)) this.add(call);
    else for (const lane of this.#lanesOf(call)) this.ready(lane);
  }

  /** True if no earlier ordered call of its groups waits for its result. */
  isNext(call: SendCall): boolean {
    return this.#lanesOf(call).every(
      ({ run, first }) =>
        (first === null || first.call.number >= call.number) &&
        (run === null || run.first.call.independent || segmentsOf(run).every(({ answered }) => answered)),
    );
  }

  /** Tells listeners that a run is sent again. */
  reportRetry({ lane, attempts }: Run, { code, message }: RunRefusal): void {
    if (!retryChannel.hasSubscribers && this.#events.listenerCount('retry') === 0) return;
    const { group, partition } = lane;
    const event = { topic: lane.topic.name, group, partition, attempts, code, message };
    emitSafely(this.#events, 'retry', event);
    retryChannel.publish(event);
  }

  /** Fails a run that was refused for good. Returns its error. */
  fail(run: Run, refusal: RunRefusal): SeriatimError {
    this.beforeFailure();
    const error = failRun(run, refusal, this.#cluster.clock.now());
    // A producer that is not idempotent keeps no order.
    if (this.#config.idempotent && haltsGroup(run, refusal)) this.halt(run.lane, error);
    if (refusal.code === 'PRODUCER_FENCED' && this.#config.producerName !== null) this.fence(error);
    return error;
  }

  /**
   * Ends a run that waits for its retry if a new cluster has replaced the one that gave its
   * identity. The new cluster may give the same id to another producer. The group is not halted.
   */
  endIfOutdated(run: Run): void {
    if (run.inFlight || run.identity.generation === this.#cluster.identity.generation) return;
    this.beforeFailure();
    const { code, message } = replacedCluster('unknown');
    if (!run.unknown) returnRun(run);
    else if (isAwaited(run)) failRun(run, { code, message, notApplied: false }, this.#cluster.clock.now());
    else dropRun(run, this.#cluster.clock.now());
    run.lane.renewed = false;
  }

  /**
   * Fails the messages of a lane that the broker refuses to open. The refusal concerns them all,
   * so a plain send halts the group even if it waits behind a call.
   */
  failUnopened(lane: Lane, error: SeriatimError): void {
    this.beforeFailure();
    failIndependent(lane, error);
    if (hasHaltingMessage(lane)) this.halt(lane, error);
    else failFromFirst(lane, error);
  }

  /** Fails the ordered sends of a lane. It takes no more until {@link resumeGroup}. */
  halt(lane: Lane, error: SeriatimError): void {
    lane.halted = new GroupHaltedError(error);
    failWaiting(lane, error);
    const event = { topic: lane.topic.name, group: lane.group, error };
    emitSafely(this.#events, 'halted', event);
    if (haltedChannel.hasSubscribers) haltedChannel.publish(event);
  }

  /** Ends a named producer, because a newer instance took over. */
  fence(error: SeriatimError): void {
    if (this.fenced !== null) return;
    this.fenced = error;
    emitSafely(this.#events, 'fenced', { error });
    this.#onReady();
  }

  /** Lets a halted group take messages again. Returns false if it was not halted. */
  resumeGroup(topic: string, group: string): boolean {
    const lane = this.topics.get(topic)?.lanes.get(group);
    if (lane === undefined || lane.halted === null) return false;
    lane.halted = null;
    emitSafely(this.#events, 'resumed', { topic, group });
    return true;
  }

  /** Fails the messages of calls that were given up: in the lanes of `call`, or in all. */
  abandon(call?: SendCall): void {
    if (call === undefined) for (const held of this.#held) this.#abandonHeld(held);
    else if (this.#abandonHeld(call)) return;
    this.beforeFailure();
    const outage = this.#outage();
    const all = (): Iterable<Lane>[] => [...this.topics.values()].map(({ lanes }) => lanes.values());
    for (const lanes of call === undefined ? all() : [this.#lanesOf(call)]) {
      for (const lane of lanes) {
        if (lane.idle) continue;
        const obstacle = this.obstacle ?? (lane.run?.inFlight ? null : outage);
        abandonLane(lane, lane.run?.refusal ?? lane.topic.queue(lane.partition).refusal ?? obstacle);
        this.ready(lane);
      }
    }
  }

  /** Fails a call that was given up outside the lanes. Returns false for any other call. */
  #abandonHeld(call: SendCall): boolean {
    if (call.abandoned === null || !this.#held.delete(call)) return false;
    failHeld(call, call.abandoned);
    return true;
  }

  /**
   * While no node is usable, a send makes no attempt, so it has no error of its own. The code stays
   * DEADLINE, because released programs check for it.
   */
  #outage(): FailureReason | null {
    // A cluster of an older copy of this library lacks the method.
    const message = this.#cluster.describeLinkFailures?.();
    return message ? { code: 'DEADLINE', message } : null;
  }

  /** Forgets the lanes that only a refused call has used. */
  forgetUnused(call: SendCall): void {
    for (const lane of this.#lanesOf(call)) {
      const isNew = lane.identity === null && lane.spoiledIdentity === null && lane.halted === null;
      if (isNew && lane.idle && !lane.queued) lane.topic.lanes.delete(lane.group);
    }
  }

  #lanesOf({ order }: SendCall): Lane[] {
    const lanes = this.topics.get(order.topic)?.lanes;
    return [...new Set(order.groups)].flatMap((group) => lanes?.get(group) ?? []);
  }

  /**
   * Forgets idle lanes of crowded topics. A new identity starts new sequences, and a named producer
   * asks the broker again. Halted lanes stay, and so do those whose delayed attempt can arrive.
   */
  forgetIdle(): void {
    this.crowded = false;
    for (const topic of this.topics.values()) if (this.#isCrowded(topic)) this.#forget(topic, 'idle');
  }

  /** As {@link forgetIdle}, but in all topics, and only lanes unused since {@link clearUsed}. */
  forgetStale(): void {
    for (const topic of this.topics.values()) this.#forget(topic, 'stale');
  }

  /** A few always stay, because a named producer needs a topic to ask for its identity. */
  forgetEmptyTopics(): void {
    for (const topic of this.topics.values()) {
      if (this.topics.size <= QUIET_TOPICS_MAX) return;
      if (topic.lanes.size > 0) continue;
      this.topics.delete(topic.name);
      this.active.delete(topic);
    }
  }

  /** Counts the lanes that {@link forgetStale} would forget, and all lanes. */
  count(): { readonly stale: number; readonly total: number } {
    const now = this.#cluster.clock.now();
    let stale = 0;
    let total = 0;
    for (const { lanes } of this.topics.values()) {
      total += lanes.size;
      for (const lane of lanes.values()) {
        if (!lane.used && lane.idle && !lane.queued && !mustStay(lane, now)) stale++;
      }
    }
    return { stale, total };
  }

  clearUsed(): void {
    for (const { lanes } of this.topics.values()) for (const lane of lanes.values()) lane.used = false;
  }

  #forget(topic: TopicLanes, which: 'idle' | 'stale'): void {
    const now = this.#cluster.clock.now();
    topic.keptLanes = 0;
    for (const lane of topic.lanes.values()) {
      if (!lane.idle || lane.queued) continue;
      if (mustStay(lane, now)) topic.keptLanes++;
      else if (which === 'idle' || !lane.used) topic.lanes.delete(lane.group);
    }
  }

  #isCrowded({ lanes, keptLanes }: TopicLanes): boolean {
    return lanes.size - keptLanes > this.#config.lanesMax;
  }
}

/** True if the order of an idle lane's group still depends on that lane. */
function mustStay({ halted, keepsIdentitySince }: Lane, now: number): boolean {
  if (halted !== null) return true;
  return keepsIdentitySince !== null && now - keepsIdentitySince < ATTEMPT_DELAY_MILLISECONDS_MAX;
}
