/** What the API and partitions need of each other for calls. See decision 049. */
import type { CallAnswer, CallReceipt, ErrorCode } from '@seriatim/protocol';
import type { SubscriptionId } from './subscription.ts';

/** Names a message within its partition. It comes from a client, so it may be wrong. */
export type MessagePlace = Omit<CallReceipt, 'partition'>;

/** Asks a partition's leader for the replies of one subscription. */
export interface ReplyQuestion {
  readonly subscription: SubscriptionId;
  readonly messages: readonly MessagePlace[];
  /** After this time, the leader answers DEADLINE. */
  readonly milliseconds: number;
}

/** Gets the answers to one question. Its methods may run while an entry is being applied. */
export interface ReplySink {
  /** Called at most once for each place in `messages`. */
  answer(place: number, answer: CallAnswer): void;
  /** No further answer comes, because the node does not lead. Ask the next leader. */
  lost(): void;
}

const NO_BYTES = new Uint8Array(0);

/** The answer that is a reply. */
export const replied = (reply: Uint8Array, refused = false): CallAnswer =>
  refused ? { reply, code: '', message: '', refused } : { reply, code: '', message: '' };

/** The answer that says why there is no reply. */
export const unreplied = (code: ErrorCode, message: string): CallAnswer => ({
  reply: NO_BYTES,
  code,
  message,
});

/** The values of CallAnswer.stepOutcome, and how a text says them. */
const STEP_OUTCOMES = {
  committed: 'its step was committed',
  'not-committed': 'its step was not committed',
  unknown: 'it is unknown whether its step was committed',
} as const;
export type StepOutcome = keyof typeof STEP_OUTCOMES;

/** The answer for a message that will get no reply. */
export const noReply = (stepOutcome: StepOutcome, why: string): CallAnswer => ({
  ...unreplied('NO_REPLY', `${STEP_OUTCOMES[stepOutcome]}; ${why}`),
  stepOutcome,
});

/** The answer for a cancelled message. A step can only be from before a rewind or a reset. */
export const cancelledAnswer = (stepOutcome: StepOutcome): CallAnswer => ({
  ...unreplied('CANCELLED', 'the message was cancelled for this subscription'),
  stepOutcome,
});

/** For an answer that is kept. A reply arrives as a view, which keeps its whole entry in memory. */
export const withOwnBytes = (answer: CallAnswer): CallAnswer =>
  answer.reply.length === 0 ? answer : replied(new Uint8Array(answer.reply), answer.refused);
