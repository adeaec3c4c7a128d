import { AsyncResource } from 'node:async_hooks';
import { type CallStart, type TypedChannel, tracingChannel } from '../contracts/tracing.ts';

/** Settles the promise of a call. */
export interface CallWaiter<Reply> {
  /** The message is stored, and the call ends as `reply` does. */
  resolve(reply: Promise<Reply>): void;
  /** The call fails at once, so that no error of a later send arrives first. */
  reject(error: unknown): void;
}

/** A caller uses {@link traceCall} only if this channel has subscribers. */
export const callChannel: TypedChannel<'seriatim:call:start'> = tracingChannel('seriatim:call:start');
const endChannel = tracingChannel('seriatim:call:end');

/** Tells subscribers about a call, and runs it in the context that one of them chose. */
export function traceCall<Reply>(
  place: Omit<CallStart, 'useCurrentContext'>,
  run: (waiter: CallWaiter<Reply>) => void,
  waiter: CallWaiter<Reply>,
): void {
  let inContext = run;
  const start: CallStart = {
    ...place,
    useCurrentContext() {
      inContext = AsyncResource.bind(run);
    },
  };
  callChannel.publish(start);
  const succeeded = (value: Reply): Reply => {
    endChannel.publish({ start, failed: false, error: undefined });
    return value;
  };
  const failed = (error: unknown): void => {
    endChannel.publish({ start, failed: true, error });
    waiter.reject(error);
  };
  const unanswered = (error: unknown): never => {
    endChannel.publish({ start, failed: true, error });
    throw error;
  };
  inContext({ resolve: (reply) => waiter.resolve(reply.then(succeeded, unanswered)), reject: failed });
}
