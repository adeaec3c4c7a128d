import {
  CONSUME_EVENT_CODE_ALL_ANSWERED,
  CONSUME_EVENT_KIND_ATTACHED,
  CONSUME_EVENT_KIND_DRAINING,
  CONSUME_EVENT_KIND_LEADER_CHANGED,
  CONSUME_EVENT_KIND_LEASE_LOST,
  CONSUME_EVENT_KIND_RECALLED,
  type ConsumeOpen,
  type ConsumeRequest,
  decodeConsumeRequest,
  type ErrorCode,
  hasSettleReason,
  RefusalError,
  SETTLEMENT_KIND_ACK,
  TOPIC_NAME,
} from '@seriatim/protocol';
import type { Caller } from '../../access/caller.ts';
import type { PartitionView, TopicId, TopicView } from '../../contracts/cluster.ts';
import type {
  ConsumerEvent,
  ConsumerIdentity,
  Delivery,
  Lease,
  ResumedLease,
} from '../../contracts/consume.ts';
import { pause } from '../../runtime/deadline.ts';
import { requireSubscription } from '../admin/subscription-requests.ts';
import type { ApiContext } from '../context.ts';
import { AbsentError, leaderAddress } from '../look-up.ts';
import { ConsumeCredit } from './consume-credit.ts';
import { leasesToResume } from './consume-open.ts';
import { ConsumeResponses, type ConsumeWire, consumeEvent, type LeaderHint } from './consume-responses.ts';
import type { ConsumerWatch, FrozenConsumers } from './frozen-consumers.ts';
import type { LatestStreams } from './latest-streams.ts';
import { type ConsumerStream, PartitionConsumer } from './partition-consumer.ts';
import { StepChecker } from './step-checker.ts';

/**
 * How often a stream looks for new partitions on this node, and checks that its subscription still
 * exists, milliseconds.
 */
const LOOK_MILLISECONDS = 250;
/**
 * If this node does not know the subscription, the consumer waits this long for a certain answer,
 * milliseconds.
 */
const CATCH_UP_MILLISECONDS = 5_000;
/** A stream that was told that the node shuts down gets this long to leave, milliseconds. */
const DRAIN_MILLISECONDS = 1_000;
/** After that, the settlements that it has sent get this long to be decided, milliseconds. */
const DECIDE_MILLISECONDS = 250;
const DECIDE_LOOK_MILLISECONDS = 5;

/** What came through consumers' streams, for the metrics page. */
export interface ConsumeCounters {
  streams: number;
  /** The streams that have sent their `open`, including those that have ended. */
  opened: number;
  delivered: number;
  settlements: number;
  refusedSettlements: number;
}

/**
 * One consumer's stream on this node, independent of gRPC. It attaches to every partition of its
 * topic that this node leads, now or later. All of them share one credit. Settlements are numbered
 * across the stream, so one number says up to where they are answered.
 */
export class ConsumeSession implements ConsumerStream {
  readonly credit: ConsumeCredit;
  /** True from the first request with `closing` on. */
  isClosing = false;
  readonly #context: ApiContext;
  readonly #counters: ConsumeCounters;
  readonly #latest: LatestStreams;
  readonly #frozen: FrozenConsumers;
  readonly #caller: Caller;
  /** Throws if the caller may not consume the topic. */
  readonly #admit: (topic: string) => void;
  readonly #responses: ConsumeResponses;
  readonly #consumers = new Map<number, PartitionConsumer>();
  #opened: { readonly identity: ConsumerIdentity; readonly topic: TopicId } | null = null;
  /** Null until the stream is open. */
  #watch: ConsumerWatch | null = null;
  /** Null for a subscription without steps. */
  #steps: StepChecker | null = null;
  /** The stream's steps have exceeded the caller's produce quota, so it gets no deliveries. */
  #isThrottled = false;
  /** Partitions of the topic that the consumer knows, or was told of by this stream. */
  #knownPartitions = 0;
  #leases = new Map<number, ResumedLease[]>();
  /** Counts the events RECALLED. The consumer obeys them in order. */
  readonly #recalls = { sent: 0, obeyed: 0 };
  /** The stream is about to end, so further requests are ignored. */
  #leaving = false;
  #over = false;
  #cancelLook: () => void = () => {};

  constructor(
    context: ApiContext,
    wire: ConsumeWire,
    counters: ConsumeCounters,
    latest: LatestStreams,
    frozen: FrozenConsumers,
    caller: Caller,
    admit: (topic: string) => void,
  ) {
    this.#latest = latest;
    this.#frozen = frozen;
    this.#caller = caller;
    this.#admit = admit;
    this.#context = context;
    this.credit = new ConsumeCredit(context.clock);
    this.#counters = counters;
    const write = (bytes: Buffer): boolean => {
      const hasSpace = wire.write(bytes);
      if (!hasSpace) this.#watch?.filled();
      return hasSpace;
    };
    const end = (refusal: unknown): void => wire.end(refusal);
    this.#responses = new ConsumeResponses(context.clock, { write, end }, (rows) => {
      counters.refusedSettlements += rows;
    });
    counters.streams++;
  }

  get writable(): boolean {
    return !this.#responses.full && !this.#over && !this.#isThrottled;
  }

  /** Handles one request. An invalid one ends the stream. */
  take(bytes: Buffer): void {
    if (this.#over || this.#leaving) return;
    this.#context.clock.work?.begin('requests');
    this.#watch?.heard();
    try {
      this.#handle(decodeConsumeRequest(bytes));
    } catch (refusal) {
      this.#end(refusal);
    }
  }

  /** The connection takes no more responses until {@link drained}. */
  filled(): void {
    this.#responses.full = true;
    this.#watch?.filled();
  }

  /** The connection takes more responses again. */
  drained(): void {
    this.#responses.full = false;
    this.#watch?.drained();
    this.credit.offer();
  }

  /**
   * The client sends no more requests. If it has asked to leave, it still waits for answers;
   * otherwise it is gone.
   */
  halfClosed(): void {
    if (!this.#leaving) this.gone();
  }

  /** The client is gone, or is refused: it may resume its leases. */
  gone(refusal: unknown = null): void {
    this.#end(refusal);
  }

  /** The node shuts down: the consumer is told, and gets a moment to leave. */
  shutDown(refusal: unknown): void {
    if (this.#over || this.credit.draining) return;
    this.credit.draining = true;
    this.#responses.event({ kind: CONSUME_EVENT_KIND_DRAINING });
    this.#context.clock.after(DRAIN_MILLISECONDS, () => void this.#endDecided(refusal));
  }

  deliver(partition: number, delivery: Delivery): void {
    this.#counters.delivered += delivery.messages;
    const hasSteps = this.#steps !== null;
    const canRefuse = this.#steps?.takesRefusals === true;
    const subscriptionId = this.#opened?.identity.subscription ?? 0;
    const facts = { subscriptionId, canReply: hasSteps, canRefuse, canShareTimers: hasSteps };
    const generationOffset = this.#context.state.generationOffset ?? 0;
    this.#responses.deliver(partition, delivery, generationOffset, facts);
  }

  settled(partition: number, row: number, refused: readonly number[], codes: readonly ErrorCode[]): void {
    this.#responses.answers.decided(partition, row, refused, codes);
    this.#responses.tellSoon();
  }

  event(partition: number, event: ConsumerEvent): void {
    const { answers } = this.#responses;
    if (event.type === 'leadership-ended') answers.abandon(partition, 'NOT_LEADER');
    this.#responses.event(consumeEvent(partition, event, this.#leaderOf(partition), answers.lastRow));
  }

  expired(): void {
    this.#watch?.expired();
  }

  recall(partition: number, lease: Lease): () => boolean {
    const number = ++this.#recalls.sent;
    this.#responses.event({ kind: CONSUME_EVENT_KIND_RECALLED, partition, ...lease });
    return () => this.#recalls.obeyed >= number;
  }

  attached(partition: number, awaitsResume: boolean): void {
    this.#responses.event({
      kind: CONSUME_EVENT_KIND_ATTACHED,
      partition,
      awaitsResume,
      takesTurns: true,
      fillsTasks: true,
      parks: true,
      keepsFailures: true,
      knowsSharedTimers: true,
      postponesWhole: true,
      limitsRetries: true,
    });
  }

  refused(partition: number, refusal: unknown, leases: readonly ResumedLease[]): void {
    const code = refusal instanceof RefusalError ? refusal.code : null;
    switch (code) {
      case 'NOT_LEADER':
      case 'SUBSCRIPTION_NOT_READY':
        // The next look tries again. The leases are lost meanwhile.
        this.#loseLeases(partition, leases);
        return;
      default:
        this.#end(refusal);
    }
  }

  replaced(reason: RefusalError): void {
    this.#end(reason);
  }

  #handle(request: ConsumeRequest): void {
    if ((this.#opened === null) !== (request.open !== null)) {
      const what =
        request.open === null ? 'the first request has no open' : 'open comes with the first request only';
      throw new RefusalError('INVALID_REQUEST', `ConsumeRequest: ${what}`);
    }
    if (request.closing) this.isClosing = true;
    // Before the settlements, which would wake their own partitions ahead of the others.
    this.credit.grant(request);
    if (request.open !== null) {
      try {
        this.#open(request.open);
      } catch (refusal) {
        if (!(refusal instanceof AbsentError)) throw refusal;
        void this.#confirmAbsence(request.open);
        return;
      }
    }
    this.#settle(request);
    const { recallsObeyed = 0 } = request;
    this.#recalls.obeyed = Math.min(this.#recalls.sent, this.#recalls.obeyed + recallsObeyed);
    if (request.ping) this.#responses.answerPing();
    if (request.leave) void this.#leave();
  }

  #open(open: ConsumeOpen): void {
    this.#admit(open.topic);
    const { node, state } = this.#context;
    if (open.node !== 0 && open.node !== node)
      throw new RefusalError('PEER_UNREACHABLE', `node ${node} can't pass this stream to node ${open.node}`);
    const { topic, subscription } = requireSubscription(state, open.topic, open.subscription);
    if (!subscription.ready) {
      const message = `subscription "${subscription.name}" is being changed; try again`;
      throw new RefusalError('SUBSCRIPTION_NOT_READY', message);
    }
    if (open.steps !== Boolean(subscription.steps)) {
      const advice = open.steps
        ? 'has no steps; create one with steps'
        : 'has steps, so its consumers need the option "steps"';
      throw new RefusalError('INVALID_SUBSCRIPTION', `subscription "${subscription.name}" ${advice}`);
    }
    if (open.steps) this.#steps = new StepChecker(this.#context, subscription.id, this.#caller);
    checkName('consumer', open.consumer, TOPIC_NAME, '1 to 128 of [A-Za-z0-9._-]');
    checkName('session', open.session, /^[A-Za-z0-9-]{8,64}$/, '8 to 64 of [A-Za-z0-9-]');
    const { consumer, session, announces, exactBytes, groupMessagesMax } = open;
    this.#latest.admit(subscription.id, session, open.streamNumber ?? 0);
    this.credit.exactBytes = exactBytes;
    this.#leases = leasesToResume(topic, open);
    const stream = ++this.#counters.opened;
    this.#opened = {
      topic: topic.id,
      identity: { subscription: subscription.id, consumer, session, stream, announces, groupMessagesMax },
    };
    const { address } = this.#caller.origin;
    this.#watch = this.#frozen.watch({ subscription: subscription.id, session, name: consumer, address });
    this.#knownPartitions = topic.partitions.length;
    this.#look(open);
    for (const [partition, leases] of this.#leases) this.#loseLeases(partition, leases);
    this.#leases.clear();
  }

  /**
   * Tells the consumer that the subscription or a partition does not exist only if that is certain.
   * Otherwise asks it to try again.
   */
  async #confirmAbsence(open: ConsumeOpen): Promise<void> {
    this.#leaving = true;
    const { clock, catchUp, state } = this.#context;
    try {
      await catchUp(clock.now() + CATCH_UP_MILLISECONDS);
      leasesToResume(requireSubscription(state, open.topic, open.subscription).topic, open);
      this.#end(new RefusalError('NOT_READY', 'this node has just heard of the subscription; try again'));
    } catch (refusal) {
      this.#end(refusal);
    }
  }

  /**
   * Attaches to what this node leads; ends the stream when the subscription or a right is gone.
   * `open` is given if the consumer has named its leases just now.
   */
  #look(open?: ConsumeOpen): void {
    if (this.#opened === null || this.#over || this.#leaving) return;
    const { identity } = this.#opened;
    const subscription = this.#context.state.subscriptionById(identity.subscription);
    const topic = subscription === undefined ? undefined : this.#context.state.topicById(subscription.topic);
    try {
      if (subscription === undefined || topic === undefined)
        throw new RefusalError('UNKNOWN_SUBSCRIPTION', 'the subscription was deleted');
      this.#steps?.requireRights(subscription);
    } catch (refusal) {
      this.#end(refusal);
      return;
    }
    this.#throttle();
    const unlisted = new Set(open?.unlistedPartitions);
    for (const { shard, partition } of topic.partitions) {
      const local = this.#context.partitions.get(shard);
      const known = this.#consumers.get(partition);
      if (known !== undefined && known.partition !== local) {
        this.#consumers.delete(partition);
        void known.close('broken');
      }
      if (local === undefined) continue;
      if (!this.#consumers.has(partition)) {
        const leases =
          open !== undefined && local.dispatch.leads ? (this.#leases.get(partition) ?? []) : null;
        if (local.dispatch.leads) this.#leases.delete(partition);
        const isPartial = unlisted.has(partition);
        this.#consumers.set(partition, new PartitionConsumer(this, local, identity, leases, isPartial));
      }
      this.#consumers.get(partition)?.look();
    }
    this.#tellNewPartitions(topic);
    this.#cancelLook();
    this.#cancelLook = this.#context.clock.after(LOOK_MILLISECONDS, () => this.#look());
  }

  #throttle(): void {
    const wasThrottled = this.#isThrottled;
    this.#isThrottled = this.#steps !== null && this.#context.clock.now() < this.#steps.paidAt;
    if (wasThrottled && !this.#isThrottled) this.credit.offer();
  }

  /** Tells the consumer who leads new partitions of the topic. It may have no stream there. */
  #tellNewPartitions({ partitions }: TopicView): void {
    for (; this.#knownPartitions < partitions.length; this.#knownPartitions++) {
      const partition = this.#knownPartitions;
      const leader = this.#context.leaders.leader((partitions[partition] as PartitionView).shard);
      // The next look tries again.
      if (leader === undefined) return;
      // An own partition says ATTACHED.
      if (leader.node === this.#context.node) continue;
      this.#tellLeader(partition);
    }
  }

  #tellLeader(partition: number): void {
    this.#responses.event({
      kind: CONSUME_EVENT_KIND_LEADER_CHANGED,
      partition,
      ...this.#leaderOf(partition),
    });
  }

  #settle(request: ConsumeRequest): void {
    const { settleKinds: kinds } = request;
    if (kinds.length === 0) return;
    this.#counters.settlements += kinds.length;
    if (this.#steps === null && request.steps.length > 0)
      throw new RefusalError('INVALID_REQUEST', 'ConsumeRequest: the stream was opened without steps');
    let reasons = 0;
    let steps = 0;
    for (let row = 0; row < kinds.length; row++) {
      const kind = kinds[row] as number;
      const partition = request.settlePartitions[row] as number;
      const reason = hasSettleReason(kind) ? (request.settleReasons[reasons++] ?? '') : null;
      const sequence = request.settleSequences[row] as number;
      const step =
        kind === SETTLEMENT_KIND_ACK ? this.#steps?.check(request.steps[steps++], sequence) : undefined;
      const consumer = this.#consumers.get(partition);
      if (consumer === undefined || !consumer.isAttached) {
        this.#responses.answers.refuseNext('NOT_LEADER');
        continue;
      }
      consumer.add(
        this.#responses.answers.take(partition),
        kind,
        request.settleTokenEpochs[row] as number,
        request.settleTokenCounters[row] as number,
        sequence,
        request.settleMilliseconds[row] as number,
        request.settleGroupMessages[row] ?? 0,
        reason,
        step,
      );
    }
    for (const consumer of this.#consumers.values()) consumer.flush();
    this.#throttle();
    this.#responses.tellSoon();
  }

  /**
   * Ends the stream when its settlements are decided, and takes no further ones. A consumer that
   * only has to change its relay then knows which settlements to send again.
   */
  async #endDecided(refusal: unknown): Promise<void> {
    const { clock } = this.#context;
    const { answers } = this.#responses;
    const end = clock.now() + DECIDE_MILLISECONDS;
    this.#leaving = true;
    while (!this.#over && answers.hasUndecidedRows && clock.now() < end)
      await pause(clock, DECIDE_LOOK_MILLISECONDS);
    if (!answers.hasUndecidedRows)
      this.#responses.event({ kind: CONSUME_EVENT_KIND_DRAINING, code: CONSUME_EVENT_CODE_ALL_ANSWERED });
    this.#end(refusal);
  }

  async #leave(): Promise<void> {
    this.#leaving = true;
    this.#cancelLook();
    const leaving = [...this.#consumers].map(async ([partition, consumer]) => {
      const answers = await consumer.close('clean');
      const decided = answers.durable ? Number.MAX_SAFE_INTEGER : 0;
      this.#responses.answers.decided(partition, decided, answers.refused, answers.codes);
      if (answers.durable) return;
      this.#responses.answers.abandon(partition, 'NOT_LEADER');
      // The next leader might not know that the session has left.
      this.#tellLeader(partition);
    });
    await Promise.all(leaving);
    if (this.#over) return;
    this.#responses.tell();
    this.#end(null);
  }

  /**
   * Reports leases as lost if the consumer can't attach to their partition on this node. It must
   * ask the leader.
   */
  #loseLeases(partition: number, leases: readonly ResumedLease[]): void {
    for (const { group, routeEpoch, tokenEpoch, tokenCounter } of leases) {
      this.#responses.event({
        kind: CONSUME_EVENT_KIND_LEASE_LOST,
        partition,
        group,
        routeEpoch,
        tokenEpoch,
        tokenCounter,
        ...this.#leaderOf(partition),
        code: 'NOT_LEADER',
      });
    }
  }

  /** A partition's leader, unless that is this node. */
  #leaderOf(partition: number): LeaderHint {
    const { state } = this.#context;
    const topic = this.#opened === null ? undefined : state.topicById(this.#opened.topic);
    const shard = topic?.partitions[partition]?.shard;
    const leader = shard === undefined ? undefined : this.#context.leaders.leader(shard)?.node;
    const leaderNode = leader === undefined || leader === this.#context.node ? 0 : leader;
    return { leaderNode, leaderAddress: leaderAddress(state, leaderNode) };
  }

  #end(refusal: unknown): void {
    if (this.#over) return;
    if (refusal !== null) this.#responses.tell();
    this.#over = true;
    this.#counters.streams--;
    this.#watch?.end();
    this.#cancelLook();
    const how = this.credit.draining ? 'interrupted' : 'broken';
    for (const consumer of this.#consumers.values()) void consumer.close(how);
    this.#consumers.clear();
    this.#responses.end(refusal);
  }
}

function checkName(what: string, value: string, pattern: RegExp, rule: string): void {
  if (pattern.test(value)) return;
  throw new RefusalError('INVALID_REQUEST', `${what} ${JSON.stringify(value.slice(0, 150))} is not ${rule}`);
}
