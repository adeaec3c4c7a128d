import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { diag } from '@opentelemetry/api';
import type { TracingEvents } from '@seriatim/client';
import { callEnded, callStarted } from './call-spans.ts';
import { processEnded, processStarted, received, settleEnded, settleStarted } from './consumer-spans.ts';
import { SCOPE } from './instruments.ts';
import { emitted, sendEnded, sendStarted } from './producer-spans.ts';

const SUBSCRIBERS = Object.entries({
  'seriatim:send:start': sendStarted,
  'seriatim:send:end': sendEnded,
  'seriatim:call:start': callStarted,
  'seriatim:call:end': callEnded,
  'seriatim:emit': emitted,
  'seriatim:receive': received,
  'seriatim:process:start': processStarted,
  'seriatim:process:end': processEnded,
  'seriatim:settle:start': settleStarted,
  'seriatim:settle:end': settleEnded,
} satisfies { [Name in keyof TracingEvents]: (event: TracingEvents[Name]) => void }).map(
  ([name, subscriber]) => [name, guarded(name, subscriber)] as const,
);

/**
 * Records spans and metrics for all Seriatim producers and consumers of this process, and passes
 * the trace context in the headers of their messages. It uses OpenTelemetry's global providers and
 * propagator, which may be registered before or after this call. A second call changes nothing.
 *
 * Returns a function that stops the recording. Spans that are open then are not exported.
 *
 * Close your producers and consumers before you shut the OpenTelemetry SDK down. Errors in tracing
 * go to OpenTelemetry's `diag` logger, and do not affect messages.
 *
 * | Span, followed by the topic | Lasts |
 * |---|---|
 * | `send` | until all its messages are stored or have failed, retries included |
 * | `call`, `reply` | until the reply arrives |
 * | `process` | while the handler of `run` works; each attempt has its own span |
 * | `ack`, `nack`, `reject`, `postpone` | until the broker has stored the result |
 *
 * - Readers have no spans, and loops have no `process` span: see {@link contextOf}.
 * - A task or batch with several messages starts a new trace, and links to the context of each message.
 * - The emits and timers of a step have no `send` span, but continue the trace.
 * - A message that already has a trace context keeps it. To continue a trace through an outbox
 *   table, store `traceparent` in the row, and send it as a header.
 * - `traceparent` adds 72 bytes. If a message would exceed 64 headers or the producer's
 *   `messageBytesMax`, the producer sends it without the trace headers.
 *
 * Attributes follow the messaging conventions. Spans also have `messaging.seriatim.message.group`,
 * `.sequence` and `.attempt`. The `error.type` UNCONFIRMED means that the message might come again.
 * Attributes never contain a message's key or value, but the text of an error can quote a value.
 *
 * The metrics are `messaging.client.sent.messages`, `messaging.client.consumed.messages`,
 * `messaging.client.operation.duration` and `messaging.process.duration`.
 *
 * @example
 * ```ts
 * instrumentSeriatim();
 * await producer.send('orders', { group: 'order-17', value: 'paid' }); // span "send orders"
 * ```
 */
export function instrumentSeriatim(): () => void {
  stop();
  for (const [name, subscriber] of SUBSCRIBERS) subscribe(name, subscriber);
  return stop;
}

function stop(): void {
  for (const [name, subscriber] of SUBSCRIBERS) unsubscribe(name, subscriber);
}

/** Node makes an uncaught exception of what a subscriber throws, and that would end the process. */
function guarded(name: string, subscriber: (event: never) => void): (event: unknown) => void {
  return (event) => {
    try {
      subscriber(event as never);
    } catch (error) {
      diag.error(`${SCOPE} could not record ${name}`, error);
    }
  };
}
