/** The span of a call. It contains the send, and so the step, and ends with the reply. */
import { context, SpanKind } from '@opentelemetry/api';
import type { CallStart, TracingEvents } from '@seriatim/client';
import { instruments } from './instruments.ts';
import { failureOf, TimedSpan } from './timed-span.ts';

const running = new WeakMap<CallStart, TimedSpan>();

/** Starts the span, and makes it the parent of the call's send. */
export function callStarted(start: CallStart): void {
  const { method: name, topic, subscription } = start;
  const timed = new TimedSpan({ name, topic, subscription }, { kind: SpanKind.CLIENT }, context.active());
  running.set(start, timed);
  context.with(timed.context, () => start.useCurrentContext());
}

/** Ends the span. */
export function callEnded({ start, failed, error }: TracingEvents['seriatim:call:end']): void {
  running.get(start)?.end(instruments().operationDuration, failed ? failureOf(error) : null);
}
