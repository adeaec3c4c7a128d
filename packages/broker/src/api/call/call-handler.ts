import {
  AWAITED_RECEIPTS_MAX,
  type AwaitRepliesRequest,
  type AwaitRepliesResponse,
  CALL_MILLISECONDS_DEFAULT,
  CALL_MILLISECONDS_MAX,
  type CallAnswer,
  type CallReceipt,
  type CallRequest,
  type CallResponse,
  RefusalError,
} from '@seriatim/protocol';
import type { Caller } from '../../access/caller.ts';
import type { TopicView } from '../../contracts/cluster.ts';
import { type MessagePlace, type ReplySink, unreplied } from '../../contracts/replies.ts';
import type { SubscriptionView } from '../../contracts/subscription.ts';
import { REPLIES_LEVEL } from '../../meta/model.ts';
import { pause, pauseUnless } from '../../runtime/deadline.ts';
import { requireSubscription } from '../admin/subscription-requests.ts';
import type { ApiContext } from '../context.ts';
import { requireFeatureLevel } from '../feature-level.ts';
import { AbsentError, requireGroupName } from '../look-up.ts';
import { encodeSend, receiptOf } from './call-send.ts';
import { GatheredAnswers } from './gathered-answers.ts';
import { LeaderQuestions } from './leader-questions.ts';
import { serveReplies } from './node-answers.ts';
import { PartitionWait, type WaitTimes } from './partition-wait.ts';

/** Receipts that wait at one node. More are refused with OVERLOADED. */
export const WAITING_CALLERS_MAX = 100_000;
/** Bytes of the messages of waiting calls, and of replies that streams have not sent yet. */
export const CALL_BYTES_MAX: number = 256 * 1024 * 1024;
/** After the time is over, the leader has this long to say why. */
const EXPLAIN_MILLISECONDS = 500;
const CATCH_UP_MILLISECONDS = 5_000;

const SHUTTING_DOWN = unreplied('SHUTTING_DOWN', 'this node is shutting down; wait again at another node');
const NO_ROOM = unreplied(
  'OVERLOADED',
  `this node holds ${CALL_BYTES_MAX} bytes for calls; wait again later`,
);

/** Answers an encoded OrderedProduceRequest. */
type Produce = (caller: Caller, request: Buffer, deadline: number) => Promise<Buffer>;

/** Where a request waits. */
interface Target {
  readonly topic: TopicView;
  readonly subscription: SubscriptionView;
}

/** Serves Call and AwaitReplies. */
export class CallHandler {
  /** The answers since the start, by their code. A reply counts as OK. */
  readonly answered: Map<string, number> = new Map();
  /** Receipts without an answer. */
  waiting = 0;
  readonly #context: ApiContext;
  readonly #produce: Produce;
  readonly #remote: LeaderQuestions;
  readonly #waits = new Set<PartitionWait>();
  #bytes = 0;
  #isClosed = false;

  constructor(context: ApiContext, produce: Produce) {
    this.#context = context;
    this.#produce = produce;
    this.#remote = new LeaderQuestions(context);
    serveReplies(context);
  }

  /** Answers all waiting callers with SHUTTING_DOWN, so that they wait at another node. */
  close(): void {
    this.#isClosed = true;
    for (const wait of this.#waits) wait.end(SHUTTING_DOWN);
  }

  /** Rejects only if the message is not known to be stored. */
  async call(request: CallRequest, deadline: number, caller: Caller): Promise<CallResponse> {
    const { clock, limits, token } = this.#context;
    const { id, message } = request;
    const start = clock.now();
    const margin = Math.min(EXPLAIN_MILLISECONDS, (deadline - start) / 10);
    const until = Math.min(start + timeoutOf(request), deadline - margin);
    if (message === null) throw new RefusalError('INVALID_REQUEST', 'CallRequest: the message is missing');
    requireGroupName(limits, message.messageGroup);
    const { subscription } = await this.#target(request, deadline);
    // The subscription's start is not stored yet, and could be after this message.
    if (!subscription.ready && subscription.generation === 1)
      throw new AbsentError(
        'SUBSCRIPTION_NOT_READY',
        `subscription "${request.name}" is not ready; try again`,
      );
    const send = encodeSend(request.topic, id || token(), message);
    this.#admit(1, send.length);
    this.#bytes += send.length;
    try {
      const sent = receiptOf(message.messageGroup, await this.#produce(caller, send, deadline));
      const times = { until, latest: Math.min(until + EXPLAIN_MILLISECONDS, deadline) };
      const answer = await this.#awaitOne(subscription, sent.receipt, times);
      const debt = caller.fetch(answer.reply.length);
      if (debt > 0) await pause(clock, Math.min(debt, deadline - clock.now()));
      return { ...sent, answer };
    } finally {
      this.#bytes -= send.length;
    }
  }

  async *awaitReplies(
    request: AwaitRepliesRequest,
    signal: AbortSignal,
    responseBytesMax: () => number,
    caller: Caller,
  ): AsyncGenerator<AwaitRepliesResponse> {
    const { catchUp, clock } = this.#context;
    const { receipts } = request;
    const until = clock.now() + timeoutOf(request);
    if (receipts.length === 0 || receipts.length > AWAITED_RECEIPTS_MAX) {
      const message = `the request has ${receipts.length} receipts, allowed are 1 to ${AWAITED_RECEIPTS_MAX}`;
      throw new RefusalError('INVALID_REQUEST', message);
    }
    const deadline = clock.now() + CATCH_UP_MILLISECONDS;
    const { subscription, topic } = await this.#target(request, deadline);
    // The topic may have got partitions that this node has not heard of.
    if (receipts.some(({ partition }) => partition >= topic.partitions.length)) await catchUp(deadline);
    this.#admit(receipts.length, 0);
    const gathered = new GatheredAnswers(clock);
    let heldBytes = 0;
    const hold = (bytes: number): void => {
      heldBytes += bytes;
      this.#bytes += bytes;
    };
    const times = { until, latest: until + EXPLAIN_MILLISECONDS };
    const cancel = this.#wait(subscription, receipts, times, (place, found) => {
      const answer = found.reply.length > 0 && this.#bytes >= CALL_BYTES_MAX ? NO_ROOM : found;
      hold(answer.reply.length);
      gathered.add(place, answer);
    });
    const interrupt = (): void => gathered.interrupt();
    signal.addEventListener('abort', interrupt);
    try {
      for (let left = receipts.length; left > 0 && !signal.aborted; ) {
        const response = await gathered.take(responseBytesMax());
        const bytes = response.answers.reduce((sum, { reply }) => sum + reply.length, 0);
        const debt = caller.fetch(bytes);
        if (debt > 0) await pauseUnless(clock, debt, signal);
        left -= response.places.length;
        hold(-bytes);
        if (!signal.aborted) yield response;
      }
    } finally {
      signal.removeEventListener('abort', interrupt);
      cancel();
      hold(-heldBytes);
    }
  }

  async #target({ topic, name }: CallRequest | AwaitRepliesRequest, deadline: number): Promise<Target> {
    await requireFeatureLevel(this.#context, REPLIES_LEVEL, 'a call', deadline);
    const target = requireSubscription(this.#context.state, topic, name);
    if (target.subscription.steps) return target;
    throw new AbsentError(
      'INVALID_SUBSCRIPTION',
      `subscription "${name}" has no steps, so it gives no replies`,
    );
  }

  #admit(receipts: number, bytes: number): void {
    if (this.#isClosed)
      throw new RefusalError('SHUTTING_DOWN', 'this node is shutting down; ask another node');
    if (this.waiting + receipts > WAITING_CALLERS_MAX) {
      const message = `${this.waiting} callers wait at this node, the limit is ${WAITING_CALLERS_MAX}; try again later`;
      throw new RefusalError('OVERLOADED', message);
    }
    if (this.#bytes + bytes > CALL_BYTES_MAX) {
      const message = `this node holds ${this.#bytes} bytes for calls, the limit is ${CALL_BYTES_MAX}; try again later`;
      throw new RefusalError('OVERLOADED', message);
    }
  }

  async #awaitOne(
    subscription: SubscriptionView,
    receipt: CallReceipt,
    times: WaitTimes,
  ): Promise<CallAnswer> {
    if (this.#isClosed) return SHUTTING_DOWN;
    let cancel = (): void => {};
    const answer = await new Promise<CallAnswer>((resolve) => {
      cancel = this.#wait(subscription, [receipt], times, (_place, found) => resolve(found));
    });
    cancel();
    return answer;
  }

  /** Answers each receipt once, until the returned function is called. Always call it. */
  #wait(
    { id: subscription, topic }: SubscriptionView,
    receipts: readonly CallReceipt[],
    times: WaitTimes,
    onAnswer: ReplySink['answer'],
  ): () => void {
    const context = this.#context;
    const partitions = context.state.topicById(topic)?.partitions;
    let left = receipts.length;
    this.waiting += left;
    const answered: ReplySink['answer'] = (place, answer) => {
      const code = answer.code || 'OK';
      this.answered.set(code, (this.answered.get(code) ?? 0) + 1);
      left--;
      this.waiting--;
      onAnswer(place, answer);
    };
    const waits: PartitionWait[] = [];
    const byPartition = new Map<number, Map<number, MessagePlace>>();
    for (const [place, receipt] of receipts.entries()) {
      const { group, partition } = receipt;
      const shard = partitions?.[partition]?.shard;
      const isName = group !== '' && Buffer.byteLength(group) <= context.limits.groupBytesMax;
      if (partitions === undefined) answered(place, unreplied('UNKNOWN_TOPIC', 'the topic was deleted'));
      else if (shard === undefined) answered(place, wrongReceipt(`the topic has no partition ${partition}`));
      else if (!isName) answered(place, wrongReceipt('its group is empty or too long'));
      else if (byPartition.get(partition)?.set(place, receipt) === undefined) {
        const open = new Map([[place, receipt]]);
        byPartition.set(partition, open);
        const where = { context, remote: this.#remote, shard, subscription };
        waits.push(new PartitionWait({ ...where, ...times, open, onAnswer: answered }));
      }
    }
    for (const wait of waits) {
      this.#waits.add(wait);
      wait.start();
    }
    return () => {
      for (const wait of waits) {
        wait.end(null);
        this.#waits.delete(wait);
      }
      this.waiting -= left;
    };
  }
}

function timeoutOf({ timeoutMs }: CallRequest | AwaitRepliesRequest): number {
  if (timeoutMs <= CALL_MILLISECONDS_MAX) return timeoutMs || CALL_MILLISECONDS_DEFAULT;
  throw new RefusalError(
    'INVALID_REQUEST',
    `timeout_ms is ${timeoutMs}, the limit is ${CALL_MILLISECONDS_MAX}`,
  );
}

const wrongReceipt = (why: string): CallAnswer =>
  unreplied('INVALID_REQUEST', `the receipt names no stored message: ${why}`);
