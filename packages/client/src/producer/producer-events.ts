/**
 * The events of a producer: for its owner, and as diagnostics channels for tools that observe the
 * process.
 */
import { type Channel, channel } from 'node:diagnostics_channel';
import type { SeriatimError } from '../contracts/error.ts';

/**
 * Events of {@link OrderedProducer.events}, with their arguments.
 *
 * If a listener throws, its error becomes an uncaught exception.
 */
export interface ProducerEvents {
  /** The producer got its first identity, or a new one. */
  identity: [{ readonly producerId: number; readonly epoch: number }];
  /** A run could not be settled and is sent again. */
  retry: [RetryEvent];
  /** A message failed for good. Its group takes no more messages until it is resumed. */
  halted: [{ readonly topic: string; readonly group: string; readonly error: SeriatimError }];
  resumed: [{ readonly topic: string; readonly group: string }];
  /** A newer instance of this named producer was opened. This one can't send any more. */
  fenced: [{ readonly error: SeriatimError }];
}

/** A run that is sent again. */
export interface RetryEvent {
  readonly topic: string;
  readonly group: string;
  /** -1: not known yet. */
  readonly partition: number;
  /** Number of attempts so far. */
  readonly attempts: number;
  readonly code: string;
  readonly message: string;
}

/** `seriatim:producer:request`: a request was sent: { topic, address, runs, messages, bytes }. */
export const requestChannel: Channel = channel('seriatim:producer:request');
/**
 * `seriatim:producer:answer`: a request was answered or failed: { topic, address, messages,
 * milliseconds, error }.
 */
export const answerChannel: Channel = channel('seriatim:producer:answer');
/** `seriatim:producer:retry`: a {@link RetryEvent}. */
export const retryChannel: Channel = channel('seriatim:producer:retry');
/** `seriatim:producer:halted`: { topic, group, error }. */
export const haltedChannel: Channel = channel('seriatim:producer:halted');
