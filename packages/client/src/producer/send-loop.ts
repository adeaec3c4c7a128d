import type { EventEmitter } from 'node:events';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { SeriatimError } from '../contracts/error.ts';
import { Gatherer } from './gatherer.ts';
import type { Guard } from './guarded-sends.ts';
import { HeldRequests } from './held-requests.ts';
import { IdentitySource } from './identity-source.ts';
import type { ProducerIdentity } from './lane.ts';
import { LaneOpener } from './lane-opener.ts';
import { LaneSweeper } from './lane-sweeper.ts';
import type { PinnedPosition } from './pinned-sequence.ts';
import type { ProducerConfig } from './producer-config.ts';
import type { ProducerEvents } from './producer-events.ts';
import { ProducerLanes } from './producer-lanes.ts';
import type { BuiltRequest } from './request-builder.ts';
import { countFutileAttempt, exchange, isAbandoned } from './request-exchange.ts';
import { RequestFormer } from './request-former.ts';
import { SendQueue } from './send-queue.ts';
import { Settlement } from './settlement.ts';

/**
 * Runs a producer. Each message takes these steps, one module each:
 *
 * 1. accept: {@link SendQueue} lets a call in, and holds it back until the limits allow it.
 * 2. lane: {@link ProducerLanes} puts each message behind the others of its group.
 * 3. request: {@link RequestFormer} makes requests from the lanes that can be sent.
 * 4. answer: {@link exchange} sends a request and gives the answer or the error.
 * 5. settle: {@link Settlement} applies the answer to the calls. Messages that must be sent again
 *    stay in their lane, and continue with step 3.
 *
 * The loop does steps 3 to 5. It starts a round whenever a lane may be ready.
 */
export class SendLoop {
  readonly calls: SendQueue;
  readonly lanes: ProducerLanes;
  readonly gatherer: Gatherer;
  /** Null unless the producer has a name. */
  readonly opener: LaneOpener | null;
  readonly #cluster: ClusterConnection;
  readonly #identities: IdentitySource;
  readonly #former: RequestFormer;
  readonly #held: HeldRequests;
  readonly #settlement: Settlement;
  readonly #sweeper: LaneSweeper;
  #unwatch: (() => void) | null = null;
  #scheduled = false;
  #cancelTimer: () => void = () => {};

  constructor(cluster: ClusterConnection, config: ProducerConfig, events: EventEmitter<ProducerEvents>) {
    const { producerName } = config;
    this.#cluster = cluster;
    this.lanes = new ProducerLanes(
      cluster,
      config,
      events,
      () => this.#wake(),
      () => this.gatherer.flushAll(),
    );
    this.#held = new HeldRequests(cluster.clock);
    this.calls = new SendQueue(config, cluster.clock, this.lanes, this.#held);
    this.gatherer = new Gatherer(config, cluster.clock, this.calls);
    this.#identities = new IdentitySource(cluster, config, this.lanes, events);
    this.opener =
      producerName === null ? null : new LaneOpener(cluster, this.lanes, this.#identities, producerName);
    this.#former = new RequestFormer(cluster, config, this.lanes, this.opener, this.calls);
    this.#settlement = new Settlement(cluster, this.lanes, config.idempotent);
    this.#sweeper = new LaneSweeper(cluster, config, this.lanes, this.#identities);
  }

  /** Call it before each send, so that closing the cluster ends the send. */
  watchCluster(): void {
    this.#unwatch ??= this.#cluster.onClose(() => this.abandon('the cluster was closed'));
  }

  /** See `pinned-sequence.ts`. */
  pinSequence(topic: string, { group, partition, lastProducerSequence }: PinnedPosition): boolean {
    const identity = this.#identities.current;
    const lane = this.lanes.topic(topic).lane(group);
    if (identity === null || !lane.idle) return false;
    lane.pinned = true;
    lane.partition = partition;
    lane.begin(identity, lastProducerSequence + 1);
    return true;
  }

  /** See `guarded-sends.ts`. */
  guardSends(guard: Guard): void {
    this.lanes.guard = guard;
  }

  /** Fails all pending messages with CLOSED. */
  abandon(reason: string): void {
    this.gatherer.flushAll();
    this.calls.abandonAll(new SeriatimError('CLOSED', reason));
  }

  close(): void {
    this.#sweeper.close();
    this.#cancelTimer();
    this.#stopWatching();
  }

  /** A shared cluster must not keep an unused producer in memory. */
  #stopWatching(): void {
    this.#unwatch?.();
    this.#unwatch = null;
  }

  /**
   * Starts a round in a later turn of the event loop, so that it includes everything that becomes
   * ready in this turn.
   */
  #wake(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#cluster.clock.soon(() => {
      this.#scheduled = false;
      this.#round();
    });
  }

  #round(): void {
    const { clock, closed } = this.#cluster;
    this.#cancelTimer();
    if (this.lanes.fenced !== null) this.calls.abandonAll(this.lanes.fenced);
    if (closed) return;
    if (this.calls.empty && this.gatherer.empty) this.#stopWatching();
    const identity = this.#identities.current;
    if (identity === null) {
      void this.#identify(null);
      return;
    }
    const began = clock.now();
    for (const request of this.#former.requests(identity)) void this.#perform(request);
    if (this.#former.identitySpoiled || this.lanes.crowded) void this.#identify(identity);
    const next = this.#former.nextAttemptAt(began);
    if (next === Number.POSITIVE_INFINITY) return;
    // A run with unknown outcome is sent again even if no call waits for it.
    const kind = this.calls.empty ? 'check' : 'pause';
    this.#cancelTimer = clock.schedule(Math.max(0, next - clock.now()), () => this.#round(), kind);
  }

  async #perform(request: BuiltRequest): Promise<void> {
    const { clock } = this.#cluster;
    const began = clock.now();
    this.#held.began(request);
    const answer = await exchange(request, clock);
    this.#held.ended(request);
    if (answer instanceof Error && isAbandoned(request)) await countFutileAttempt(request, answer);
    this.#settlement.settle(request, answer);
    this.calls.reviewRefused();
    this.#former.done(request, !(answer instanceof Error), clock.now() - began);
    this.#wake();
  }

  /** Gets a new identity to replace `spoiled`. */
  async #identify(spoiled: ProducerIdentity | null): Promise<void> {
    const error = await this.#identities.renew(spoiled);
    if (error === null) this.lanes.forgetIdle();
    else if (!error.retryable)
      this.calls.abandonAll(this.opener === null ? (topic) => withMissingGrant(error, topic) : error);
    if (!this.calls.empty) this.#wake();
  }
}

/** The request for a producer id has no topic, so the node can't name the missing grant. */
function withMissingGrant(error: SeriatimError, topic: string): SeriatimError {
  const { code, message, outcome, details } = error;
  if (code !== 'PERMISSION_DENIED') return error;
  const advice = `to send to "${topic}", it needs the grant produce:${topic}`;
  return new SeriatimError(code, `${message}; ${advice}`, { outcome, details, cause: error });
}
