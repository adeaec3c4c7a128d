import type { NodeId, ShardId } from '@seriatim/multiraft';
import type { ReplyQuestion, ReplySink } from '../../contracts/replies.ts';
import { ASK_REPLIES, type RemoteQuestion, TELL_REPLIES } from '../../partition-calls/replies.ts';
import { callPeer, servePeer } from '../../peer/call.ts';
import { SIZES } from '../../runtime/sizes.ts';
import type { ApiContext } from '../context.ts';

const CALL_MILLISECONDS = 2_000;

type Context = Pick<ApiContext, 'calls' | 'clock' | 'token'>;

/** What waits to go to one node. */
interface Unsent {
  readonly questions: Map<number, RemoteQuestion>;
  readonly cancelled: number[];
}

/** Puts this node's questions to leaders on other nodes. Each node has one call in flight. */
export class LeaderQuestions {
  readonly #context: Context;
  /** The questions that lack answers, by id. */
  readonly #open = new Map<number, { readonly sink: ReplySink; readonly places: Set<number> }>();
  /** Has the nodes for which a call is planned or in flight. */
  readonly #unsent = new Map<NodeId, Unsent>();
  #asker = '';
  #lastId = 0;

  constructor(context: Context) {
    this.#context = context;
    servePeer(context.calls, TELL_REPLIES, async ({ asker, answers, lost }) => {
      if (asker !== this.#asker) return null;
      for (const { id, place, answer } of answers) {
        const open = this.#open.get(id);
        if (open?.places.delete(place) !== true) continue;
        if (open.places.size === 0) this.#open.delete(id);
        open.sink.answer(place, answer);
      }
      for (const id of lost) this.#lose(id);
      return null;
    });
  }

  /** Like Partition.awaitReplies, at the node `leader`. */
  ask(leader: NodeId, shard: ShardId, question: ReplyQuestion, sink: ReplySink): () => void {
    this.#asker ||= this.#context.token();
    const id = ++this.#lastId;
    this.#open.set(id, { sink, places: new Set(question.messages.keys()) });
    this.#unsentTo(leader).questions.set(id, { id, shard, ...question });
    return () => {
      if (!this.#open.delete(id)) return;
      const { questions, cancelled } = this.#unsentTo(leader);
      if (!questions.delete(id)) cancelled.push(id);
    };
  }

  /** What is added in this turn leaves together. */
  #unsentTo(node: NodeId): Unsent {
    const known = this.#unsent.get(node);
    if (known !== undefined) return known;
    const unsent: Unsent = { questions: new Map(), cancelled: [] };
    this.#unsent.set(node, unsent);
    this.#context.clock.soon(() => void this.#send(node, unsent));
    return unsent;
  }

  async #send(node: NodeId, unsent: Unsent): Promise<void> {
    const { calls, clock } = this.#context;
    while (unsent.questions.size + unsent.cancelled.length > 0) {
      const questions: RemoteQuestion[] = [];
      let receipts = 0;
      for (const [id, question] of unsent.questions) {
        if (receipts >= SIZES.askedReceipts) break;
        unsent.questions.delete(id);
        questions.push(question);
        receipts += question.messages.length;
      }
      const request = { asker: this.#asker, questions, cancelled: unsent.cancelled.splice(0) };
      try {
        await callPeer(calls, node, ASK_REPLIES, request, clock.now() + CALL_MILLISECONDS);
      } catch {
        // The request may have arrived. A failed cancel is not repeated, so that this loop ends.
        for (const { id } of questions) {
          if (this.#open.has(id)) unsent.cancelled.push(id);
          this.#lose(id);
        }
      }
    }
    this.#unsent.delete(node);
  }

  #lose(id: number): void {
    const open = this.#open.get(id);
    this.#open.delete(id);
    open?.sink.lost();
  }
}
