import {
  bytesField,
  decodeOrderedProduceResponse,
  ERRORS,
  type ErrorCode,
  isErrorCode,
  MESSAGE_GROUP_TAG,
  PROBE_SEQUENCE,
  RefusalError,
  splitMessage,
  WireWriter,
  writeOrderedProduceRequest,
} from '@seriatim/protocol';
import type { DeadLetter, DeadLetterResult, DeadLetterWriter } from '../../contracts/consume.ts';
import type { ApiContext } from '../context.ts';

/** Prefix of the headers that a dead letter gets. */
export const DEAD_LETTER_HEADER = 'seriatim-dead-letter-';
/**
 * Every dead letter needs a group. A message without one gets this prefix and its partition's
 * number.
 */
export const UNGROUPED_DEAD_LETTERS = 'seriatim-ungrouped-';
/** The producers of dead letters are never taken over. */
const EPOCH = 1;

type Context = Pick<ApiContext, 'state'> & {
  /** Handles an OrderedProduceRequest. */
  readonly produce: (request: Buffer, deadline: number) => Promise<Buffer>;
};

/**
 * Writes dead letters through this node's own produce path, with the subscription's own producer. A
 * letter is the original message with more headers. All of its bytes come from replicated state, so
 * a repeated letter is answered as a duplicate.
 */
export class DeadLetterProducer implements DeadLetterWriter {
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
  }

  async write(letter: DeadLetter, deadline: number): Promise<DeadLetterResult> {
    const { produce, state } = this.#context;
    const target = state.topicById(letter.topic);
    const origin = state.topicById(letter.origin.topic);
    const subscription = state.subscriptionById(letter.origin.subscription);
    // The names are part of the letter. Without them, a retry would have other bytes.
    if (origin === undefined || subscription === undefined) return { type: 'retry' };
    if (target === undefined) return { type: 'refused', code: 'UNKNOWN_TOPIC' };
    try {
      const request = encodeLetter(letter, target.name, origin.name, subscription.name);
      return verdict(await produce(request, deadline));
    } catch (error) {
      return error instanceof RefusalError ? refusal(error.code) : { type: 'retry' };
    }
  }
}

function encodeLetter(letter: DeadLetter, target: string, topic: string, subscription: string): Buffer {
  const { origin } = letter;
  const message = new WireWriter(letter.message.length + 512);
  if (letter.group !== '') message.raw(letter.message);
  else {
    // The message may have an empty group field, and a second one would be refused.
    message.raw(splitMessage(letter.message, MESSAGE_GROUP_TAG).rest);
    message.stringField(3, `${UNGROUPED_DEAD_LETTERS}${origin.partition}`);
  }
  const headers: readonly (readonly [string, string])[] = [
    ['topic', topic],
    ['subscription', subscription],
    ['partition', `${origin.partition}`],
    ['offset', `${origin.offset}`],
    ['life', `${origin.routeEpoch}`],
    ['sequence', `${origin.sequence}`],
    ['attempts', `${letter.failures}`],
    ['reason', letter.reason],
  ];
  for (const [name, value] of headers) {
    const header = new WireWriter(64 + value.length * 3);
    header.stringField(1, `${DEAD_LETTER_HEADER}${name}`);
    header.stringField(2, value);
    bytesField(message, 5, header.take());
  }
  const request = new WireWriter(message.length + 256);
  writeOrderedProduceRequest(request, {
    topic: target,
    producerId: letter.producerId,
    producerEpoch: EPOCH,
    runLengths: [1],
    runSequences: [letter.producerSequence],
    runExpectedSequences: letter.probe === true ? [PROBE_SEQUENCE] : [],
  });
  bytesField(request, 15, message.take());
  return request.take();
}

function verdict(response: Buffer): DeadLetterResult {
  const { successfulMessages, partitionErrors } = decodeOrderedProduceResponse(response);
  if (successfulMessages === 1) return { type: 'stored' };
  const code = partitionErrors[0]?.code ?? '';
  return isErrorCode(code) ? refusal(code) : { type: 'retry' };
}

/**
 * After an error that a producer may retry, the letter may still be stored. After any other it
 * never will be.
 */
function refusal(code: ErrorCode): DeadLetterResult {
  const mayBeStored = ERRORS[code].retryable || code === 'INTERNAL';
  return mayBeStored ? { type: 'retry', code } : { type: 'refused', code };
}
