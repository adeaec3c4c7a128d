import { type Channel, channel } from 'node:diagnostics_channel';
import type { MessageContent } from '@seriatim/protocol';
import type { ConsumedMessage } from './consumed-message.ts';

/**
 * The diagnostics channels for tracing tools, by name, with what each one publishes. An `end` event
 * names its `start` event. If a subscriber throws, Node reports an uncaught exception, and the
 * client goes on as if nothing had happened.
 */
export interface TracingEvents {
  /** The application called a send method. */
  'seriatim:send:start': SendStart;
  /** For each message of the call: where it is stored, or its error. */
  'seriatim:send:end': { readonly start: SendStart; readonly results: readonly SendOutcome[] };
  /** The application uses `call` or `reply`. The send of a call has its own events. */
  'seriatim:call:start': CallStart;
  /** The caller gets the reply. If the call has `failed`, it gets `error`. */
  'seriatim:call:end': { readonly start: CallStart; readonly failed: boolean; readonly error: unknown };
  /** A `for await` loop takes a message. */
  'seriatim:receive': ConsumeStep;
  /** `Consumer.run` is about to call its handler. */
  'seriatim:process:start': ProcessStart;
  /** The handler has ended. If it `failed`, `error` is what it threw. Postponing is no failure. */
  'seriatim:process:end': { readonly start: ProcessStart; readonly failed: boolean; readonly error: unknown };
  /** A step emits a message or sets a timer. See {@link SendStart.addHeaders}. */
  'seriatim:emit': Pick<MessageContent, 'headers'> & {
    addHeaders(headers: Readonly<Record<string, string>>): void;
  };
  /** The application, or `Consumer.run`, settled a message. */
  'seriatim:settle:start': SettleStart;
  /** `confirmed`: the broker has stored the settlement. Otherwise the outcome is unknown. */
  'seriatim:settle:end': { readonly start: SettleStart; readonly confirmed: boolean };
}

/** A call of a send method. */
export interface SendStart {
  readonly topic: string;
  /** Copies of the caller's messages. Messages of a `PartitionProducer` have no group. */
  readonly messages: readonly (MessageContent & { readonly group: string | undefined })[];
  /**
   * Adds headers to the message at `index`; call it before the subscriber returns. Headers that the
   * message already has stay as they are. If the message would exceed a limit, nothing is added.
   */
  addHeaders(index: number, headers: Readonly<Record<string, string>>): void;
}

/** A call of `call` or `reply`. */
export interface CallStart {
  readonly method: 'call' | 'reply';
  readonly topic: string;
  readonly subscription: string;
  /** Makes the send and the wait run in the asynchronous context of this call. */
  useCurrentContext(): void;
}

/** Where a message is stored, or why it is not. */
export type SendOutcome =
  | { readonly partition: number; readonly offset: number; readonly sequence?: number }
  | { readonly error: unknown };

/** A message at a consumer. */
export interface ConsumeStep {
  readonly subscription: string;
  readonly message: ConsumedMessage;
}

/** A call of a handler. */
export interface ProcessStart extends ConsumeStep {
  /** All messages of the call; `message` is the first. A task or a batch can have several. */
  readonly messages: readonly ConsumedMessage[];
  /** Makes the handler run in the asynchronous context of this call. */
  useCurrentContext(): void;
}

/** A settlement. */
export interface SettleStart extends ConsumeStep {
  readonly kind: 'ack' | 'nack' | 'reject';
  /** True if the message was postponed. `kind` is then `nack`. */
  readonly postponed?: boolean;
}

/** Gives the channel of one of the {@link TracingEvents}. */
export function tracingChannel<Name extends keyof TracingEvents>(name: Name): TypedChannel<Name> {
  return channel(name);
}

/** A channel that publishes only its own kind of event. */
export interface TypedChannel<Name extends keyof TracingEvents> extends Pick<Channel, 'hasSubscribers'> {
  publish(event: TracingEvents[Name]): void;
}
