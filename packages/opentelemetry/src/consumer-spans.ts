/** The spans and the metrics of a consumed message. */
import { type Context, context, ROOT_CONTEXT, SpanKind } from '@opentelemetry/api';
import type {
  ConsumedMessage,
  ConsumeStep,
  ProcessStart,
  SettleStart,
  TracingEvents,
} from '@seriatim/client';
import { messageAttributes, type Operation, operationAttributes } from './conventions.ts';
import { contextOf } from './creation-context.ts';
import { instruments } from './instruments.ts';
import { failureOf, linksTo, TimedSpan } from './timed-span.ts';

const running = new WeakMap<ConsumeStep, TimedSpan>();
/** The context in which the handler of a message ran. */
const handlerContexts = new WeakMap<ConsumedMessage, Context>();

/** Counts a message that a loop takes. */
export function received({ subscription, message }: ConsumeStep): void {
  instruments().consumed.add(1, operationAttributes({ name: 'receive', topic: message.topic, subscription }));
}

/** Starts the span of a handler, and makes the handler run inside it. */
export function processStarted(start: ProcessStart): void {
  const { messages } = start;
  const timed = messages.length > 1 ? startTaskSpan(start) : startSpan(start, 'process', SpanKind.CONSUMER);
  running.set(start, timed);
  for (const message of messages) handlerContexts.set(message, timed.context);
  context.with(timed.context, () => start.useCurrentContext());
  instruments().consumed.add(messages.length, timed.attributes);
}

/** Ends the span of a handler. */
export function processEnded({ start, failed, error }: TracingEvents['seriatim:process:end']): void {
  running.get(start)?.end(instruments().processDuration, failed ? failureOf(error) : null);
}

/** Starts the span of a settlement. */
export function settleStarted(start: SettleStart): void {
  running.set(start, startSpan(start, start.postponed ? 'postpone' : start.kind, SpanKind.CLIENT));
}

/** Ends the span of a settlement. */
export function settleEnded({ start, confirmed }: TracingEvents['seriatim:settle:end']): void {
  running.get(start)?.end(instruments().operationDuration, confirmed ? null : { type: 'UNCONFIRMED' });
}

/**
 * The parent never comes from the active context. That is the context of whoever opened the
 * consumer's stream, and would join all messages into one endless trace.
 */
function startSpan(step: ConsumeStep, name: Operation['name'], kind: SpanKind): TimedSpan {
  const { subscription, message } = step;
  const creation = contextOf(message);
  return new TimedSpan(
    { name, topic: message.topic, subscription },
    { kind, attributes: messageAttributes(message), links: linksTo(creation) },
    handlerContexts.get(message) ?? creation,
  );
}

/** The messages of a task belong to different traces. So its span has links, and no parent. */
function startTaskSpan({ subscription, message, messages }: ProcessStart): TimedSpan {
  const { topic, group, partition } = message;
  const place = messages.every((one) => one.group === group && one.partition === partition)
    ? { group, partition }
    : {};
  const attributes = messageAttributes({ ...place, batchSize: messages.length });
  const links = messages.flatMap((one) => linksTo(contextOf(one)));
  const options = { kind: SpanKind.CONSUMER, attributes, links };
  return new TimedSpan({ name: 'process', topic, subscription }, options, ROOT_CONTEXT);
}
