import type { ClusterConnection } from '../connection/cluster-connection.ts';
import type { NodeLink } from '../connection/node-link.ts';
import { MessageWriter } from './encoded-messages.ts';
import type { Lane, LaneQueue, ProducerIdentity, TopicLanes } from './lane.ts';
import type { LaneOpener } from './lane-opener.ts';
import type { ProducerConfig } from './producer-config.ts';
import type { ProducerLanes } from './producer-lanes.ts';
import { type BuiltRequest, leastBytes, RequestBuilder } from './request-builder.ts';
import type { SendQueue } from './send-queue.ts';
import { SendWindow, Uploads } from './send-window.ts';
import { TURN_BYTES, UploadTurn } from './upload-turn.ts';

/** How often to check for a connected node while there is none. */
const CONNECT_POLL_MILLISECONDS = 20;
/** Maximum number of writers that are kept for the next requests. */
const SPARE_WRITERS = 16;
/**
 * A request of this size shows that the application sends in bulk. If it took all waiting messages
 * of a partition, the next ones wait for its answer: few large requests cost much less than many
 * small ones. Smaller requests delay nothing.
 */
const LARGE_REQUEST = { bytes: 16 * 1024, messages: 32 };
/** Longest wait for that answer. Another partition of the same request may have no quorum. */
const GATHER_MILLISECONDS_MAX = 250;
/** The target size of a request while the producer's window or the link to a node is full. */
const SMALL_BYTES_MAX = 4 * 1024;

/** `full`: a node's own uploads fill its link. `taken`: another upload has the turn. */
type LinkState = 'free' | 'full' | 'taken';
/** The largest send that may start in each state. */
const SEND_BYTES_MAX: Record<LinkState, number> = {
  free: Number.POSITIVE_INFINITY,
  full: SMALL_BYTES_MAX,
  taken: TURN_BYTES,
};

/**
 * Makes requests from the lanes that are ready, within the producer's limits. One request holds
 * lanes of all partitions with the same leader. A partition without a known leader gets its own
 * requests, so that its failures do not affect other partitions.
 */
export class RequestFormer {
  readonly #cluster: ClusterConnection;
  readonly #config: ProducerConfig;
  readonly #lanes: ProducerLanes;
  readonly #opener: LaneOpener | null;
  readonly #calls: Pick<SendQueue, 'waitMilliseconds'>;
  /** Number of requests in flight to each node. */
  readonly #requests = new WeakMap<NodeLink, number>();
  readonly #uploads = new WeakMap<NodeLink, Uploads>();
  /** The queues that wait for a full link or for the upload turn, in the order of their turns. */
  readonly #awaitingLink = new Map<LaneQueue, TopicLanes>();
  /** Those of them that wait for the upload turn. It is theirs also if their own link is full. */
  readonly #awaitingTurn = new WeakSet<LaneQueue>();
  /** The queues in which this round has found no small message. */
  readonly #withoutSmall = new Set<LaneQueue>();
  readonly #writers: MessageWriter[] = [];
  readonly #window: SendWindow;
  readonly #uploadTurn: UploadTurn;
  #identity: ProducerIdentity | null = null;
  #bytesInFlight = 0;
  #turn = 0;
  #queueTurns = 0;
  /** True if a lane needs a new identity. */
  identitySpoiled = false;

  /** `opener` is null unless the producer has a name. */
  constructor(
    cluster: ClusterConnection,
    config: ProducerConfig,
    lanes: ProducerLanes,
    opener: LaneOpener | null,
    calls: Pick<SendQueue, 'waitMilliseconds'>,
  ) {
    this.#cluster = cluster;
    this.#config = config;
    this.#lanes = lanes;
    this.#opener = opener;
    this.#calls = calls;
    this.#window = new SendWindow(config.attemptTimeout);
    this.#uploadTurn = new UploadTurn(config.attemptTimeout);
  }

  /** Gives all requests that can be sent now. New runs use `identity`. */
  *requests(identity: ProducerIdentity): Generator<BuiltRequest, void, void> {
    this.#identity = identity;
    this.identitySpoiled = false;
    this.#lanes.deactivateQuietTopics();
    if (this.#awaitingLink.size > 0) yield* this.#awaitedRequests();
    let firstServed: TopicLanes | null = null;
    for (const topic of this.#lanes.active) {
      // Each round begins with another partition, so that no partition is always last.
      const queues = [...topic.queues.values()];
      const first = this.#turn++ % Math.max(1, queues.length);
      for (let i = 0; i < queues.length; i++) {
        const queue = queues[(first + i) % queues.length] as LaneQueue;
        let request = this.#form(topic, queue);
        if (request !== null) firstServed ??= topic;
        for (; request !== null; request = this.#form(topic, queue)) yield request;
      }
    }
    if (firstServed !== null) this.#lanes.endTurn(firstServed);
    if (this.#withoutSmall.size > 0) this.#withoutSmall.clear();
  }

  /** Gives each link that is free again to the queues that have waited longest for it. */
  *#awaitedRequests(): Generator<BuiltRequest, void, void> {
    for (const [queue, topic] of [...this.#awaitingLink]) {
      const request = this.#form(topic, queue, 'awaited');
      if (request !== null) yield request;
    }
  }

  /** Notes that a request has ended. If it was `answered`, its memory serves the next requests. */
  done(request: BuiltRequest, answered: boolean, milliseconds: number): void {
    const { link, queues, bytes, writer } = request;
    this.#window.ended(this.#bytesInFlight, milliseconds, answered);
    const uploads = this.#uploadsTo(link);
    uploads.ended(request, milliseconds, answered);
    this.#uploadTurn.ended(uploads, request, milliseconds, answered);
    this.#bytesInFlight -= bytes.length;
    this.#requests.set(link, (this.#requests.get(link) ?? 1) - 1);
    for (const queue of queues) {
      queue.inFlight--;
      if (queue.smallRequest === request) queue.smallRequest = null;
      if (queue.gathering?.request === request) queue.gathering = null;
    }
    // After a failure grpc-js may still hold the bytes.
    if (answered && this.#writers.length < SPARE_WRITERS) this.#writers.push(writer);
  }

  /**
   * Gives the time of the next round: when the first pause ends, or soon if no node is usable, a link
   * is full or no request is in flight. Infinity: the next answer starts the round.
   *
   * A pause that ended after the round `began` may have held lanes back in this round. It still
   * counts, so the next round starts at once.
   */
  nextAttemptAt(began: number): number {
    const soon = this.#cluster.clock.now() + CONNECT_POLL_MILLISECONDS;
    let next = this.#awaitingLink.size > 0 ? soon : Number.POSITIVE_INFINITY;
    for (const { queues } of this.#lanes.active) {
      for (const queue of queues.values()) {
        if (queue.empty) continue;
        if (queue.opensAt > began) next = Math.min(next, queue.opensAt);
        else if (queue.open) {
          const link = this.#cluster.pick();
          // If the queue has no request in flight, no answer will start the next round.
          if (!link.usable || queue.inFlight === 0) next = Math.min(next, Math.max(link.pausedUntil, soon));
        }
      }
    }
    return next;
  }

  /**
   * Makes the next request with lanes of `queue`. Returns null if no lane is ready, or the limits
   * allow no request. An `awaited` turn needs a free link, and serves the queue before all others.
   */
  #form(topic: TopicLanes, queue: LaneQueue, turn: 'usual' | 'awaited' = 'usual'): BuiltRequest | null {
    if (queue.empty || !queue.open) {
      this.#endWait(queue);
      return null;
    }
    const { requestBytesTarget, requestsPerNodeMax, inFlightBytesMax } = this.#config;
    const leader = this.#leader(topic, queue);
    // A node that leads the whole topic stores a new group without a hop.
    const link = leader ?? this.#cluster.pick(this.#cluster.view.soleLeader(topic.name));
    const underWay = this.#requests.get(link) ?? 0;
    if (!link.usable || underWay >= requestsPerNodeMax) return null;
    if (this.#bytesInFlight > 0 && this.#bytesInFlight + requestBytesTarget > inFlightBytesMax) return null;
    const now = this.#cluster.clock.now();
    const uploads = this.#uploadsTo(link);
    const state = this.#lineUp(topic, queue, uploads, now);
    if ((turn === 'awaited' && state !== 'free') || !this.#maySend(queue, state)) return null;
    const isLinkFull = state === 'full';
    const isWindowFull = this.#window.isFull(this.#bytesInFlight);
    const bytesMax = isWindowFull ? SMALL_BYTES_MAX : SEND_BYTES_MAX[state];
    const writer = this.#writers.pop() ?? new MessageWriter(LARGE_REQUEST.bytes);
    const builder = new RequestBuilder(this.#config, writer, now, bytesMax);
    // A partition with a request in flight may be stuck, and would delay the answer for the others.
    const mayJoin = (one: LaneQueue): boolean =>
      !isLinkFull || one === queue || (queue.inFlight + one.inFlight === 0 && this.#maySend(one, state));
    const together =
      leader === undefined || (isWindowFull && !isLinkFull)
        ? [queue]
        : [...topic.queues.values()].filter(
            (one) => !one.empty && one.open && mayJoin(one) && this.#leader(topic, one) === leader,
          );
    const first = turn === 'awaited' ? this.#fill([queue], builder, state) : null;
    const rest = this.#fill(together, builder, state);
    const used = first === null ? rest : new Set([...first, ...rest]);
    if (builder.empty) {
      if (state !== 'free') for (const one of together) this.#withoutSmall.add(one);
      this.#writers.push(writer);
      return null;
    }
    const request = builder.build(topic, link, used, this.#calls.waitMilliseconds, this.#lanes.guard);
    this.#bytesInFlight += request.bytes.length;
    this.#requests.set(link, underWay + 1);
    uploads.began(request, now);
    this.#uploadTurn.began(uploads, request, now);
    const isLarge = request.bytes.length >= LARGE_REQUEST.bytes && request.messages >= LARGE_REQUEST.messages;
    for (const one of used) {
      one.inFlight++;
      if (state !== 'free' && bytesMax === SMALL_BYTES_MAX) one.smallRequest = request;
      if (isLarge && one.empty) one.gathering = { request, until: now + GATHER_MILLISECONDS_MAX };
    }
    return request;
  }

  /** Gives the state of the queue's link, and keeps the queue's place while it is not free. */
  #lineUp(topic: TopicLanes, queue: LaneQueue, uploads: Uploads, now: number): LinkState {
    const holder = this.#uploadTurn.blockerOf(uploads, now);
    const takesTurn =
      holder === null && this.#awaitingTurn.has(queue) && this.#uploadTurn.isNeededBy(uploads);
    const isLinkFull = uploads.isLinkFull && !takesTurn;
    const blocker = isLinkFull ? uploads : holder;
    if (blocker === null) {
      this.#endWait(queue);
      return 'free';
    }
    if (isLinkFull) this.#awaitingLink.set(queue, topic);
    if (this.#awaitingLink.has(queue)) void blocker.confirmArrival(now);
    return isLinkFull ? 'full' : 'taken';
  }

  #endWait(queue: LaneQueue): void {
    if (this.#awaitingLink.delete(queue)) this.#awaitingTurn.delete(queue);
  }

  /**
   * An idle partition may always send a little, so that a stuck request does not stop all others.
   * On a full link, it may also send a little behind its own upload.
   */
  #maySend(queue: LaneQueue, state: LinkState): boolean {
    const { inFlight, smallRequest } = queue;
    if (state !== 'free' && this.#withoutSmall.has(queue)) return false;
    if (state === 'full') return smallRequest === null && inFlight <= 1;
    // A small request must not cost a queue its turn.
    const isIdle = inFlight === (state === 'free' && smallRequest !== null ? 1 : 0);
    return isIdle || !this.#window.isFull(this.#bytesInFlight);
  }

  #uploadsTo(link: NodeLink): Uploads {
    let uploads = this.#uploads.get(link);
    if (uploads === undefined) {
      uploads = new Uploads(link.connection, this.#config.attemptTimeout);
      this.#uploads.set(link, uploads);
    }
    return uploads;
  }

  /** Gives the partition's leader if it is known and usable. */
  #leader(topic: TopicLanes, queue: LaneQueue): NodeLink | undefined {
    const address = this.#cluster.view.leader(topic.name, queue.partition);
    if (address === undefined) return undefined;
    const link = this.#cluster.link(address);
    return link.usable ? link : undefined;
  }

  /**
   * Takes an equal share from each queue without a backlog first. The others take turns to fill the
   * rest, because each partition in a request costs a log entry on all replicas. Returns the queues
   * that it used. A send that is too large for `state` stays, and its queue waits for the link.
   */
  #fill(queues: readonly LaneQueue[], builder: RequestBuilder, state: LinkState): ReadonlySet<LaneQueue> {
    const { requestBytesTarget } = this.#config;
    const share = requestBytesTarget / queues.length;
    const light = queues.filter((queue) => !queue.hasBacklog);
    const heavy = queues.filter((queue) => queue.hasBacklog);
    heavy.sort((one, other) => one.lastTurn - other.lastTurn);
    const taken = new Map<LaneQueue, number>();
    const take = (queue: LaneQueue, bytesMax: number): void => {
      const before = builder.bytes - (taken.get(queue) ?? 0);
      if (this.#fillFrom(queue, builder, bytesMax, state)) taken.set(queue, builder.bytes - before);
    };
    for (const [index, queue] of light.entries()) take(queue, share * (index + 1));
    for (const queue of [...heavy, ...light]) take(queue, requestBytesTarget);
    for (const [queue, bytes] of taken) queue.exceededShare = bytes > share;
    const served = heavy.find((queue) => taken.has(queue));
    if (served !== undefined) served.lastTurn = ++this.#queueTurns;
    return new Set(taken.keys());
  }

  #fillFrom(queue: LaneQueue, builder: RequestBuilder, bytesMax: number, state: LinkState): boolean {
    const passedOver: Lane[] = [];
    let used = false;
    while (!builder.full && builder.bytes < bytesMax) {
      const lane = queue.shift();
      if (lane === undefined) break;
      if (lane.run !== null) this.#lanes.endIfOutdated(lane.run);
      if (lane.partition !== queue.partition) this.#lanes.ready(lane);
      else if (!lane.ready || this.#expires(lane) || this.#opens(lane)) continue;
      else if (state !== 'free' && leastBytes(lane) > SEND_BYTES_MAX[state]) {
        passedOver.push(lane);
        this.#awaitingLink.set(queue, lane.topic);
        if (state === 'taken') this.#awaitingTurn.add(queue);
      } else if (this.#hasIdentity(lane) && builder.add(lane)) used = true;
      else passedOver.push(lane);
    }
    // A lane keeps its place. Otherwise one that can't be split might never be first.
    queue.putFirst(passedOver);
    return used;
  }

  /** Fails a run whose outcome has been unknown for longer than the producer retries. */
  #expires({ run }: Lane): boolean {
    if (run === null || !run.unknown) return false;
    const limit = this.#config.groupTtl / 2;
    if (this.#cluster.clock.now() - run.firstSentAt <= limit) return false;
    const { code, message } = run.refusal ?? { code: 'DEADLINE', message: 'no answer' };
    const text = `${message}; it is not retried later than ${limit} ms after its first attempt`;
    this.#lanes.fail(run, { code, message: text, notApplied: false });
    return true;
  }

  /** A named producer first asks the broker for its last sequence in the group. */
  #opens(lane: Lane): boolean {
    if (this.#opener === null || lane.run !== null || lane.identity === this.#identity) return false;
    this.#opener.open(lane);
    return true;
  }

  /** Gives the current identity to a lane without a run. Returns false if the lane can't use it. */
  #hasIdentity(lane: Lane): boolean {
    const identity = this.#identity as ProducerIdentity;
    if (lane.run !== null || lane.identity === identity) return true;
    if (lane.keepsIdentitySince !== null && lane.identity?.generation === identity.generation) return true;
    if (lane.spoiledIdentity === identity && this.#config.idempotent) {
      this.identitySpoiled = true;
      return false;
    }
    lane.begin(identity, 1);
    return true;
  }
}
