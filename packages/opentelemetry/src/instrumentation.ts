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
