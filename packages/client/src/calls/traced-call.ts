import { AsyncResource } from 'node:async_hooks';
import { type CallStart, type TypedChannel, tracingChannel } from '../contracts/tracing.ts';

/** A caller uses {@link traceCall} only if this channel has subscribers. */
export const callChannel: TypedChannel<'seriatim:call:start'> = tracingChannel('seriatim:call:start');
const endChannel = tracingChannel('seriatim:call:end');

/** Tells subscribers about a call, and runs it in the context that one of them chose. */
export function traceCall<Reply>(
  place: Omit<CallStart, 'useCurrentContext'>,
  run: () => Promise<Reply>,
): Promise<Reply> {
  let inContext = run;
  const start: CallStart = {
    ...place,
    useCurrentContext() {
      inContext = AsyncResource.bind(run);
    },
  };
  callChannel.publish(start);
  const reply = inContext();
  // The caller gets a promise of its own, so that Node still reports a rejection that it ignores.
  return reply.then(
    (value) => {
      endChannel.publish({ start, failed: false, error: undefined });
      return value;
    },
    (error: unknown) => {
      endChannel.publish({ start, failed: true, error });
      throw error;
    },
  );
}
