/** Tells tracing tools what happens to a consumed message. Callers check `hasSubscribers` first. */
import { AsyncResource } from 'node:async_hooks';
import {
  type ProcessStart,
  type SettleStart,
  type TypedChannel,
  tracingChannel,
} from '../contracts/tracing.ts';
import type { ConsumedMessage } from './consumed-message.ts';
import type { Lease } from './lease.ts';

/** See {@link TracingEvents}. */
export const receiveChannel: TypedChannel<'seriatim:receive'> = tracingChannel('seriatim:receive');
/** See {@link tracedHandler}. */
export const processChannel: TypedChannel<'seriatim:process:start'> =
  tracingChannel('seriatim:process:start');
/** See {@link tracedSettlement}. */
export const settleChannel: TypedChannel<'seriatim:settle:start'> = tracingChannel('seriatim:settle:start');
const processEndChannel = tracingChannel('seriatim:process:end');
const settleEndChannel = tracingChannel('seriatim:settle:end');

/**
 * Calls `handle` once, in the context that a subscriber chose. `handle` returns null if the handler
 * has already ended.
 */
export function tracedHandler(
  subscription: string,
  message: ConsumedMessage,
  handle: () => Promise<void> | null,
): Promise<void> | null {
  let inContext = handle;
  const start: ProcessStart = {
    subscription,
    message,
    useCurrentContext() {
      inContext = AsyncResource.bind(handle);
    },
  };
  const succeed = (): void => processEndChannel.publish({ start, failed: false, error: undefined });
  const fail = (error: unknown): never => {
    processEndChannel.publish({ start, failed: true, error });
    throw error;
  };
  processChannel.publish(start);
  try {
    const working = inContext();
    if (working !== null) return working.then(succeed, fail);
  } catch (error) {
    fail(error);
  }
  succeed();
  return null;
}

/** Calls `settle`, and follows the settlement until the broker answers or the lease is gone. */
export function tracedSettlement(
  lease: Lease,
  message: ConsumedMessage,
  kind: SettleStart['kind'],
  settle: () => boolean,
): boolean {
  const { sequence } = message;
  // `run` acknowledges after each handler, also after one that has settled the message itself.
  if (lease.ackTo >= sequence || lease.failure !== null) return settle();
  const accepted = settle();
  const start: SettleStart = { subscription: lease.subscription, message, kind };
  const end = (): void => {
    const confirmed = kind === 'ack' ? lease.durableTo >= sequence : lease.failureDurable;
    settleEndChannel.publish({ start, confirmed });
  };
  settleChannel.publish(start);
  if (accepted) lease.watch(kind === 'ack' ? sequence : Number.POSITIVE_INFINITY, end);
  else end();
  return accepted;
}
