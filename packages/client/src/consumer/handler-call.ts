/** What all pools do alike with one call of a handler: trace it, and settle its failure. */
import { AsyncResource } from 'node:async_hooks';
import { isPostpone } from '../contracts/postpone.ts';
import { isError, reasonOf } from '../contracts/reason.ts';
import { RejectMessage } from '../contracts/reject-message.ts';
import { type ProcessStart, type TypedChannel, tracingChannel } from '../contracts/tracing.ts';
import type { FailedEvent } from './consumer-events.ts';
import type { DeliveredMessage } from './delivery.ts';
import { throwIfError } from './returned-error.ts';
import type { Task } from './task.ts';
import { signalIn } from './wrapped-signals.ts';

export const processChannel: TypedChannel<'seriatim:process:start'> =
  tracingChannel('seriatim:process:start');
const processEndChannel = tracingChannel('seriatim:process:end');

/** Tells tracing tools of `handle`, and runs it in the context that one chose. */
export function tracedCall(task: Task, handle: () => Promise<void> | null): Promise<void> | null {
  let inContext = handle;
  const start: ProcessStart = {
    subscription: task[0].subscription,
    message: task[0],
    messages: task,
    useCurrentContext() {
      inContext = AsyncResource.bind(handle);
    },
  };
  const succeed = (): void => {
    processEndChannel.publish({ start, failed: false, error: undefined });
  };
  const fail = (error: unknown): never => {
    if (isPostpone(signalIn(error)) || task[0].lease.isCancelled) succeed();
    else processEndChannel.publish({ start, failed: true, error });
    throw error;
  };
  processChannel.publish(start);
  try {
    const working = inContext();
    if (working !== null) return working.then(throwIfError).then(succeed, fail);
  } catch (error) {
    fail(error);
  }
  succeed();
  return null;
}

export function failedEvent(message: DeliveredMessage, error: unknown): FailedEvent {
  const { topic, partition, group, sequence, attempt } = message;
  return { topic, partition, group, sequence, attempt, error };
}

/** Postpones, rejects or fails a message, unless the handler has settled it or its lease has ended. */
export function settleWith(error: unknown, message: DeliveredMessage): void {
  if (message.settled) return;
  if (isPostpone(error)) {
    const { delayMilliseconds, keepFailures, whole } = error;
    message.postpone(delayMilliseconds, error, { keepFailures, whole });
  } else if (error instanceof RejectMessage) message.reject(reasonOf(error));
  // The text of a plain Error was written for this place. Others, like TypeError, need a stack.
  else message.nack({ reason: isError(error) && error.name !== 'Error' ? error : reasonOf(error) });
}
