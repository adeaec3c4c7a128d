/**
 * The two calls by which a node waits for replies at another node. Both return at once, so a
 * waiting caller holds no call.
 */
import type { ShardId } from '@seriatim/multiraft';
import type { CallAnswer } from '@seriatim/protocol';
import type { MessagePlace, ReplyQuestion } from '../contracts/replies.ts';
import { CALL_KINDS, type PeerCall } from '../peer/call.ts';
import { binary, bytes, empty, type Field, list, record, text, varint } from '../peer/codec.ts';

/** A question to another node. The asker numbers its questions. */
export interface RemoteQuestion extends ReplyQuestion {
  readonly id: number;
  readonly shard: ShardId;
}

export interface RemoteQuestions {
  /** Names the asker's process, because its ids begin again after a restart. */
  readonly asker: string;
  readonly questions: readonly RemoteQuestion[];
  /** Ids of questions for which nobody waits any more. */
  readonly cancelled: readonly number[];
}

export interface RemoteAnswer {
  readonly id: number;
  readonly place: number;
  readonly answer: CallAnswer;
}

export interface RemoteAnswers {
  readonly asker: string;
  readonly answers: readonly RemoteAnswer[];
  /** Ids of questions that the asker must put to the next leader. */
  readonly lost: readonly number[];
}

const message = record<MessagePlace>({ group: text, offset: varint, sequence: varint, routeEpoch: varint });
const reply: Field<Uint8Array> = { write: (writer, value) => writer.delimited(value), read: bytes.read };
const question = record<RemoteQuestion>({
  id: varint,
  shard: varint,
  subscription: varint,
  milliseconds: varint,
  messages: list(message),
});
const answer = record<RemoteAnswer>({
  id: varint,
  place: varint,
  answer: record<Pick<CallAnswer, 'reply' | 'code' | 'message'>>({ reply, code: text, message: text }),
});
const plainAnswers = record<RemoteAnswers>({ asker: text, answers: list(answer), lost: list(varint) });

/**
 * Two further texts for each answer with a code follow the lists. Since feature level 11, the index
 * of each refusal comes last.
 */
const answers: Field<RemoteAnswers> = {
  write(writer, value) {
    plainAnswers.write(writer, value);
    for (const { answer: one } of value.answers)
      if (one.code !== '') writer.string(one.reason ?? '').string(one.stepOutcome ?? '');
    for (const [at, { answer: one }] of value.answers.entries()) if (one.refused) writer.varint(at);
  },
  read(reader) {
    const plain = plainAnswers.read(reader);
    const complete = (one: CallAnswer): CallAnswer => ({
      ...one,
      reason: reader.string(),
      stepOutcome: reader.string(),
    });
    const completed = plain.answers.map((one) =>
      one.answer.code === '' ? one : { ...one, answer: complete(one.answer) },
    );
    while (!reader.done) {
      const at = reader.varint();
      const one = completed[at];
      if (one === undefined) throw new RangeError(`there is no answer ${at} to mark as a refusal`);
      completed[at] = { ...one, answer: { ...one.answer, refused: true } };
    }
    return { ...plain, answers: completed };
  },
};

/** From the node of the callers to a leader. */
export const ASK_REPLIES: PeerCall<RemoteQuestions, null> = {
  kind: CALL_KINDS.askReplies,
  request: binary(record({ asker: text, questions: list(question), cancelled: list(varint) })),
  answer: empty,
};

/** The way back. A repeat is harmless. */
export const TELL_REPLIES: PeerCall<RemoteAnswers, null> = {
  kind: CALL_KINDS.tellReplies,
  request: binary(answers),
  answer: empty,
};
