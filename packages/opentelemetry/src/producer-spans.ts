/** The span and the metrics of a call of a send method. */
import { context, propagation, SpanKind } from '@opentelemetry/api';
import type { SendStart, TracingEvents } from '@seriatim/client';
import { errorAttributes, errorTypeOf, messageAttributes } from './conventions.ts';
import { contextOf } from './creation-context.ts';
import { instruments } from './instruments.ts';
import { failureOf, linksTo, TimedSpan } from './timed-span.ts';

const running = new WeakMap<SendStart, TimedSpan>();

/** Starts the span, and makes it the creation context of each message that has none. */
export function sendStarted(start: SendStart): void {
  const { topic, messages } = start;
  if (messages.length === 0) return;
  const ownContexts = messages.map((message) => (message.headers ? linksTo(contextOf(message)) : []));
  const links = ownContexts.flat();
  const attributes = messageAttributes({
    group: shared(messages.map(({ group }) => group)),
    batchSize: messages.length > 1 ? messages.length : undefined,
  });
  // The conventions call a span PRODUCER only if it is the creation context of a message.
  const kind = links.length < messages.length ? SpanKind.PRODUCER : SpanKind.CLIENT;
  const timed = new TimedSpan({ name: 'send', topic }, { kind, attributes, links }, context.active());
  running.set(start, timed);
  const headers: Record<string, string> = {};
  propagation.inject(timed.context, headers);
  if (Object.keys(headers).length === 0) return;
  for (const [index, own] of ownContexts.entries()) if (own.length === 0) start.addHeaders(index, headers);
}

/** Ends the span. It has failed if any of its messages has. */
export function sendEnded({ start, results }: TracingEvents['seriatim:send:end']): void {
  const timed = running.get(start);
  if (timed === undefined) return;
  const { sent, operationDuration } = instruments();
  const stored = results.flatMap((result) => ('error' in result ? [] : [result]));
  const errors = results.flatMap((result) => ('error' in result ? [result.error] : []));
  if (stored.length > 0) sent.add(stored.length, timed.attributes);
  for (const error of errors) sent.add(1, { ...timed.attributes, ...errorAttributes(errorTypeOf(error)) });
  const place = results.length === 1 ? stored[0] : { partition: shared(stored.map((one) => one.partition)) };
  timed.span.setAttributes(messageAttributes(place ?? {}));
  timed.end(operationDuration, errors.length > 0 ? failureOf(errors[0]) : null);
}

/** Makes the active span the creation context of a step's message, unless that has one. */
export function emitted(message: TracingEvents['seriatim:emit']): void {
  if (linksTo(contextOf(message)).length > 0) return;
  const headers: Record<string, string> = {};
  propagation.inject(context.active(), headers);
  message.addHeaders(headers);
}

/** The value that all have, if they have the same. */
function shared<Value>(values: readonly Value[]): Value | undefined {
  return values.every((value) => value === values[0]) ? values[0] : undefined;
}
