import type { NodeId } from '@seriatim/multiraft';
import { ASK_REPLIES, type RemoteQuestion, TELL_REPLIES } from '../../partition-calls/replies.ts';
import { callPeer, servePeer } from '../../peer/call.ts';
import { pause } from '../../runtime/deadline.ts';
import type { ApiContext } from '../context.ts';
import { AnswerQueue } from './answer-queue.ts';

const CALL_MILLISECONDS = 2_000;
const RETRY_MILLISECONDS = 100;
/** A call takes no further answer at this size. */
const CALL_BYTES = 256 * 1024;

type Context = Pick<ApiContext, 'calls' | 'clock' | 'partitions'>;

/** Answers the questions that other nodes put to the leaders on this node. */
export function serveReplies(context: Context): void {
  const askers = new Map<NodeId, NodeAnswers>();
  servePeer(context.calls, ASK_REPLIES, async ({ asker, questions, cancelled }, _deadline, from) => {
    let answers = askers.get(from);
    if (answers?.asker !== asker) {
      answers?.close();
      answers = new NodeAnswers(context, from, asker);
      askers.set(from, answers);
    }
    for (const id of cancelled) answers.cancel(id);
    for (const question of questions) answers.add(question);
    return null;
  });
}

/** The questions of one process of another node, and their answers. One call is in flight. */
class NodeAnswers {
  readonly asker: string;
  readonly #context: Context;
  readonly #node: NodeId;
  /** The functions that cancel the open questions, by id. */
  readonly #open = new Map<number, () => void>();
  readonly #answers = new AnswerQueue();
  #lost: number[] = [];
  #isSending = false;
  /** When the time of all questions so far is over, in monotonic milliseconds. */
  #lastEnd = 0;

  constructor(context: Context, node: NodeId, asker: string) {
    this.#context = context;
    this.#node = node;
    this.asker = asker;
  }

  add(question: RemoteQuestion): void {
    const { id } = question;
    this.#lastEnd = Math.max(this.#lastEnd, this.#context.clock.now() + question.milliseconds);
    let left = question.messages.length;
    const lost = (): void => {
      left = 0;
      this.#open.delete(id);
      this.#lost.push(id);
      this.#sendSoon();
    };
    const cancel = this.#context.partitions.get(question.shard)?.awaitReplies(question, {
      answer: (place, answer) => {
        if (--left === 0) this.#open.delete(id);
        this.#answers.add({ id, place, answer });
        this.#sendSoon();
      },
      lost,
    });
    if (cancel === undefined) lost();
    else if (left > 0) this.#open.set(id, cancel);
  }

  cancel(id: number): void {
    this.#open.get(id)?.();
    this.#open.delete(id);
    this.#answers.drop(id);
  }

  close(): void {
    for (const id of [...this.#open.keys(), ...this.#answers.ids()]) this.cancel(id);
  }

  #sendSoon(): void {
    if (this.#isSending) return;
    this.#isSending = true;
    this.#context.clock.soon(() => void this.#send());
  }

  async #send(): Promise<void> {
    const { calls, clock } = this.#context;
    while (!this.#answers.isEmpty || this.#lost.length > 0) {
      const request = {
        asker: this.asker,
        answers: this.#answers.take(CALL_BYTES),
        lost: this.#lost.splice(0),
      };
      try {
        await callPeer(calls, this.#node, TELL_REPLIES, request, clock.now() + CALL_MILLISECONDS);
      } catch {
        // The asker can get these answers again, so only the ids wait for the link.
        const ids = [...request.answers.map(({ id }) => id), ...this.#answers.ids()];
        this.#lost = [...new Set([...request.lost, ...this.#lost, ...ids])];
        for (const id of this.#lost) this.cancel(id);
        if (clock.now() > this.#lastEnd) this.#lost = [];
        await pause(clock, RETRY_MILLISECONDS);
      }
    }
    this.#isSending = false;
  }
}
