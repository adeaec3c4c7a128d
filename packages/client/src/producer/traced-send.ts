import {
  DEFAULT_LIMITS,
  encodeGroupField,
  messageSize,
  TIMER_HEADERS_MAX,
  TIMER_MESSAGE_BYTES_MAX,
} from '@seriatim/protocol';
import { headersProblem, isContent, type MessageInput } from '../contracts/message-input.ts';
import { type SendOutcome, type SendStart, type TypedChannel, tracingChannel } from '../contracts/tracing.ts';
import { timerBytes } from './encoded-messages.ts';

/** A producer calls {@link traceSend} only if this channel has subscribers. */
export const sendChannel: TypedChannel<'seriatim:send:start'> = tracingChannel('seriatim:send:start');
const endChannel = tracingChannel('seriatim:send:end');

/** More than the bytes that a request needs for a message's tag and length. */
const FRAMING_BYTES = 8;
/** More than the bytes of a request without messages. */
const ENVELOPE_BYTES = 1_024;

/** A call that subscribers know about. */
export interface SendTrace {
  /** The messages to send, with the headers that subscribers added. */
  readonly messages: readonly MessageInput[];
  /** Tells subscribers what became of each message. */
  end(outcomeAt: (index: number) => SendOutcome): void;
}

/** Tells subscribers about a call. `oneRequest`: all its messages must fit into one request. */
export function traceSend(
  topic: string,
  messages: readonly MessageInput[],
  messageBytesMax: number,
  oneRequest: boolean,
): SendTrace {
  const extended = [...messages];
  let bytesLeft = oneRequest ? undefined : Number.POSITIVE_INFINITY;
  const start: SendStart = {
    topic,
    messages: messages.map(({ timers, timersOnly, ...message }) => ({
      ...message,
      headers: message.headers?.map((one) => ({ ...one })),
    })),
    addHeaders(index, headers) {
      const before = extended[index];
      if (before === undefined) return;
      bytesLeft ??= bytesLeftInRequest(extended);
      const after = before.timersOnly ? withTimerHeaders(before, headers) : withHeaders(before, headers);
      if (after === null) return;
      const size = sizeOf(after);
      const added = size - sizeOf(before);
      if (size > messageBytesMax || added > bytesLeft) return;
      bytesLeft -= added;
      extended[index] = after;
    },
  };
  sendChannel.publish(start);
  return {
    messages: [...extended],
    end: (outcomeAt) => endChannel.publish({ start, results: extended.map((_, index) => outcomeAt(index)) }),
  };
}

/** Null if a broker would refuse the result. */
function withHeaders(message: MessageInput, given: Readonly<Record<string, string>>): MessageInput | null {
  const own = message.headers ?? [];
  const added = Object.entries(given)
    .filter(([name]) => !own.some((header) => header.name === name))
    .map(([name, value]) => ({ name, value }));
  const headers = [...own, ...added];
  const isValid = added.every(({ value }) => isContent(value)) && headersProblem(headers) === null;
  return isValid ? { ...message, headers } : null;
}

/** A placeholder must stay empty, so its timer's message gets the headers. */
function withTimerHeaders(
  message: MessageInput,
  given: Readonly<Record<string, string>>,
): MessageInput | null {
  const timer = message.timers?.[0];
  const content = timer?.content && withHeaders({ ...timer.content, group: undefined }, given);
  if (!content?.headers || content.headers.length > TIMER_HEADERS_MAX) return null;
  if (timer === undefined || messageSize(content, 0) > TIMER_MESSAGE_BYTES_MAX) return null;
  return { ...message, timers: [{ ...timer, content }] };
}

function sizeOf(message: MessageInput): number {
  return messageSize(
    message,
    encodeGroupField(typeof message.group === 'string' ? message.group : '').length,
  );
}

function bytesLeftInRequest(messages: readonly MessageInput[]): number {
  const bytes = messages.reduce((sum, one) => sum + sizeOf(one) + timerBytes(one) + FRAMING_BYTES, 0);
  return DEFAULT_LIMITS.requestBytesMax - ENVELOPE_BYTES - bytes;
}
