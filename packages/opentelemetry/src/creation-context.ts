import { Buffer } from 'node:buffer';
import { type Context, propagation, ROOT_CONTEXT, type TextMapGetter } from '@opentelemetry/api';
import type { OrderedMessage } from '@seriatim/client';

type Headers = NonNullable<OrderedMessage['headers']>;

const HEADER_GETTER: TextMapGetter<Headers> = {
  keys: (headers) => headers.map(({ name }) => name),
  get(headers, wanted) {
    const value = headers.find(({ name }) => name === wanted)?.value;
    return value instanceof Uint8Array ? Buffer.from(value).toString() : value;
  },
};

/**
 * The context in which a message was created, as the global propagator reads it from the headers.
 * Without such headers it is the root context. Use it as the parent of your own span in a
 * `for await` loop.
 *
 * @example
 * ```ts
 * for await (const message of consumer) {
 *   await tracer.startActiveSpan('process orders', {}, contextOf(message), (span) =>
 *     book(message).finally(() => span.end()),
 *   );
 *   message.ack();
 * }
 * ```
 */
export function contextOf(message: Pick<OrderedMessage, 'headers'>): Context {
  return propagation.extract(ROOT_CONTEXT, message.headers ?? [], HEADER_GETTER);
}
