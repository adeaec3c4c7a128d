/** The messages that steps send. */
import type { Buffer } from 'node:buffer';
import {
  encodeMessage,
  ID_MARK_HEADER,
  type MessageContent,
  messageSize,
  STEP_HEADER,
  WireWriter,
} from '@seriatim/protocol';
import { headersProblem, isContent } from '../../contracts/message-input.ts';
import { tracingChannel } from '../../contracts/tracing.ts';

const emitChannel = tracingChannel('seriatim:emit');

/**
 * Drops a step header that was copied from a timer. The message would look like a stale timer. It
 * also drops a copied id mark, which would count towards the limits.
 */
export function withoutStepHeader(content: MessageContent): MessageContent {
  const headers = content.headers?.filter(({ name }) => name !== STEP_HEADER && name !== ID_MARK_HEADER);
  return headers === undefined ? content : { ...content, headers };
}

/** Lets tracing tools put headers before those of the message, within the limits. */
export function traced(content: MessageContent, bytesMax: number, headersMax: number): MessageContent {
  if (!emitChannel.hasSubscribers) return content;
  let result = content;
  emitChannel.publish({
    headers: content.headers?.map((one) => ({ ...one })) ?? [],
    addHeaders(given) {
      const own = result.headers ?? [];
      const added = Object.entries(given)
        .filter(([name, value]) => isContent(value) && !own.some((header) => header.name === name))
        .map(([name, value]) => ({ name, value }));
      const longer = { ...result, headers: [...added, ...own] };
      const fits = longer.headers.length <= headersMax && messageSize(longer, 0) <= bytesMax;
      if (fits && headersProblem(longer.headers) === null) result = longer;
    },
  });
  return result;
}

/** Encodes a Message, without the tag and length before it. */
export function encoded(content: MessageContent, groupField: Uint8Array): Buffer {
  const size = messageSize(content, groupField.length);
  const writer = new WireWriter(size + 16);
  encodeMessage(writer, content, groupField, size);
  return writer.bytes.subarray(writer.length - size, writer.length);
}
