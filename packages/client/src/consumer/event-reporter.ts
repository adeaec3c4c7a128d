import type { EventEmitter } from 'node:events';
import { count, reasonInOneLine } from '@seriatim/protocol/words';
import type { ClientClock } from '../contracts/ports.ts';
import { reasonOf } from '../contracts/reason.ts';
import { RejectMessage } from '../contracts/reject-message.ts';
import { emitWarning, writeLine } from '../contracts/standard-error.ts';
import { emitSafely } from '../runtime/emit-safely.ts';
import type { ConsumerEvents, ParkedEvent } from './consumer-events.ts';

/** Lines that one consumer writes in {@link PERIOD_MILLISECONDS}. */
const LINES_MAX = 10;
const PERIOD_MILLISECONDS = 1_000;
/** After so many attempts, a failure gets a line only if its attempt is a power of two. */
const EARLY_ATTEMPTS = 5;

/** What is written to stderr for an event to which the application does not listen. */
const LINES: {
  readonly [Name in keyof ConsumerEvents]?: (event: ConsumerEvents[Name][0]) => string | undefined;
} = {
  connected: ({ topic, subscription }) => `connected to subscription ${subscription} of topic ${topic}`,
  disconnected: ({ topic, subscription, error }) =>
    `no connection to subscription ${subscription} of topic ${topic}, trying again: ${error.message}`,
  partial: ({ topic, subscription, missingPartitions, error }) =>
    `no messages from partition ${missingPartitions.join(', ')} of topic ${topic} for subscription ${subscription}, trying again: ${error.message}`,
  failed: ({ attempt, error, ...message }) =>
    attempt <= EARLY_ATTEMPTS || (attempt & (attempt - 1)) === 0 || error instanceof RejectMessage
      ? `${messageOf(message)} failed, attempt ${attempt}: ${reasonOf(error)}`
      : undefined,
  batchFailed: ({ topic, messages, error }) =>
    `a batch of ${messages} messages in topic ${topic} failed, but none of them alone: ${reasonOf(error)}`,
  parked: (event) =>
    `${messageOf(event)} is parked, and its group waits for an operator: ${reasonInOneLine(event.reason)}`,
  slow: (event) =>
    `the handler of ${messageOf(event)} has run for ${event.milliseconds} ms, and its group waits; handlerTimeout sets a limit, and handlerWarning the time of this warning`,
  fellBehind: ({ topic, partition, group, firstSequence, lastSequence }) =>
    group === ''
      ? `retention removed up to ${count(lastSequence - firstSequence + 1, 'message')} of partition ${partition} in topic ${topic} that this subscription has not handled`
      : `retention removed messages ${firstSequence} to ${lastSequence} of group "${group}" in topic ${topic} before they were handled`,
};

/**
 * Emits the events of a consumer. If nobody listens to an event that people should see, it writes a
 * line to stderr instead.
 */
export class EventReporter {
  /** True: it writes nothing. */
  isQuiet = false;
  readonly #emitter: EventEmitter<ConsumerEvents>;
  readonly #clock: ClientClock;
  readonly #consumer: string;
  #periodEnds = 0;
  #lines = 0;

  constructor(emitter: EventEmitter<ConsumerEvents>, clock: ClientClock, consumer: string) {
    this.#emitter = emitter;
    this.#clock = clock;
    this.#consumer = consumer;
  }

  tell<Name extends keyof ConsumerEvents>(name: Name, event: ConsumerEvents[Name][0]): void {
    if (emitSafely(this.#emitter, name, event) || this.isQuiet) return;
    const text = LINES[name]?.(event);
    if (name !== 'partial') this.#write(text);
    else
      emitWarning(`${this.#consumer}: ${text}`, {
        type: 'SeriatimWarning',
        code: 'SERIATIM_PARTIAL',
      });
  }

  /** Above the limit, it says once how many lines it has left out. */
  #write(text: string | undefined): void {
    if (text === undefined) return;
    const now = this.#clock.now();
    if (now >= this.#periodEnds) {
      if (this.#lines > LINES_MAX) this.#line(`lines left out: ${this.#lines - LINES_MAX}`);
      this.#periodEnds = now + PERIOD_MILLISECONDS;
      this.#lines = 0;
    }
    if (++this.#lines <= LINES_MAX) this.#line(text);
  }

  #line(text: string): void {
    writeLine(`seriatim ${this.#consumer}: ${text.replace(/\s+/g, ' ')}`);
  }
}

function messageOf({ topic, group, sequence }: Pick<ParkedEvent, 'topic' | 'group' | 'sequence'>): string {
  return `message ${sequence} of group "${group}" in topic ${topic}`;
}
