import type { Cluster, ConsumedMessage, Step, StepConsumer } from '@seriatim/client';
import { nameOf, SUBSCRIPTION } from '../../test/long/ledger/steps/account.ts';

export const TOPIC = 'accounts';
const STATE_BYTES = 200;
const PREFIX = nameOf(0).slice(0, -1);
/** A message that begins with this sets a timer. The rest of it is the due time. */
export const REMIND = 'remind at ';

/** The number of an account; -1 for any other group. */
export const numberOf = (group: string): number =>
  group.startsWith(PREFIX) ? Number(group.slice(PREFIX.length)) : -1;

/** Each step checks its account's state, and sets the next. Name and sequence decide a state. */
export class AccountWorker {
  /** Messages of accounts that the handler has seen. A repeat does not count. */
  handled = 0;
  /** One of these two is called for each such message. */
  onMessage: (message: ConsumedMessage) => void = () => {};
  onTimer: (message: ConsumedMessage) => void = () => {};
  readonly consumer: StepConsumer;
  readonly #sequences: Uint16Array;
  readonly #report: (problem: string) => void;
  readonly #words = new Uint32Array(STATE_BYTES / 4);
  readonly #bytes = new Uint8Array(this.#words.buffer);

  constructor(cluster: Cluster, count: number, report: (problem: string) => void) {
    this.#sequences = new Uint16Array(count);
    this.#report = report;
    this.consumer = cluster.consumer({ topic: TOPIC, subscription: SUBSCRIPTION, steps: true });
    this.consumer.events.on('failed', ({ error }) => report(`a step failed: ${error}`));
    // The nodes are killed on purpose.
    for (const name of ['connected', 'disconnected', 'partial'] as const)
      this.consumer.events.on(name, () => {});
    this.consumer
      .run((message, step) => this.#handle(message, step))
      .catch((error: unknown) => report(`the consumer failed: ${error}`));
  }

  #handle(message: ConsumedMessage, step: Step): void {
    const { group, sequence, value } = message;
    const number = numberOf(group);
    if (number < 0) return;
    const { state } = step;
    const isRight = sequence === 1 ? state === undefined : state?.equals(this.#stateOf(number, sequence - 1));
    if (!isRight) this.#report(`${group} has ${state ? 'a wrong' : 'no'} state at sequence ${sequence}`);
    step.set(this.#stateOf(number, sequence));
    if (value.length > REMIND.length)
      step.setTimer('remind', { at: Number(value.toString('latin1', REMIND.length)), value: 'due' });
    if (sequence <= (this.#sequences[number] ?? 0)) return;
    this.#sequences[number] = sequence;
    this.handled++;
    if (message.timer === undefined) this.onMessage(message);
    else this.onTimer(message);
  }

  /** The next call overwrites the result. */
  #stateOf(number: number, sequence: number): Uint8Array {
    const words = this.#words;
    words[0] = number;
    words[1] = sequence;
    let word = Math.imul(number + 1, 0x9e3779b1) ^ sequence;
    for (let at = 2; at < words.length; at++) {
      word = Math.imul(word ^ (word >>> 15), 0x85ebca6b) + at;
      words[at] = word;
    }
    return this.#bytes;
  }
}
