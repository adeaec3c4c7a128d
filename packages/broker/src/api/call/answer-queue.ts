import { unreplied, withOwnBytes } from '../../contracts/replies.ts';
import type { RemoteAnswer } from '../../partition-calls/replies.ts';
import { STREAM_REPLY_BYTES_MAX } from './gathered-answers.ts';

/** Bytes of the answers that wait to go to one node. Further replies become OVERLOADED. */
export const QUEUED_BYTES_MAX: number = 64 * 1024 * 1024;
/** About what an answer takes besides its reply and its text. */
const ANSWER_BYTES = 32;

const NO_ROOM = unreplied(
  'OVERLOADED',
  "too many replies wait to leave the partition's leader; wait again later",
);

const bytesOf = ({ answer }: RemoteAnswer): number =>
  answer.reply.length + answer.message.length + (answer.reason?.length ?? 0) + ANSWER_BYTES;

/** The answers that a leader has not sent to one node yet, by the ids of their questions. */
export class AnswerQueue {
  readonly #questions = new Map<number, { readonly answers: RemoteAnswer[]; bytes: number }>();
  #bytes = 0;

  get isEmpty(): boolean {
    return this.#questions.size === 0;
  }

  ids(): number[] {
    return [...this.#questions.keys()];
  }

  /** One question gets no more room than its stream has, so that it leaves room for others. */
  add({ id, place, answer }: RemoteAnswer): void {
    const question = this.#questions.get(id) ?? { answers: [], bytes: 0 };
    this.#questions.set(id, question);
    const isFull = question.bytes >= STREAM_REPLY_BYTES_MAX || this.#bytes >= QUEUED_BYTES_MAX;
    const queued = { id, place, answer: isFull && answer.reply.length > 0 ? NO_ROOM : withOwnBytes(answer) };
    question.answers.push(queued);
    question.bytes += bytesOf(queued);
    this.#bytes += bytesOf(queued);
  }

  drop(id: number): void {
    this.#bytes -= this.#questions.get(id)?.bytes ?? 0;
    this.#questions.delete(id);
  }

  /** Takes answers of the oldest questions, until they have `bytesMax`. */
  take(bytesMax: number): RemoteAnswer[] {
    const taken: RemoteAnswer[] = [];
    let bytes = 0;
    for (const [id, question] of this.#questions) {
      while (bytes < bytesMax && question.answers.length > 0) {
        const next = question.answers.shift() as RemoteAnswer;
        taken.push(next);
        bytes += bytesOf(next);
        question.bytes -= bytesOf(next);
      }
      if (question.answers.length > 0) break;
      this.#questions.delete(id);
    }
    this.#bytes -= bytes;
    return taken;
  }
}
