import { History } from '@seriatim/testkit';
import type { Answer, Send } from '../driver-protocol.ts';
import type { Call, Driver } from './driver.ts';
import { expectEqual, expectOk, type Trial } from './trial.ts';

/** One send of a driver. */
export interface Sent extends Call {
  readonly group: string;
  readonly values: readonly string[];
}

/** A value is its id in the history, followed by any number of spaces. */
const idOf = (value: string): string => value.trimEnd();

/** Lets a driver send, and checks its answers against what the cluster has stored. */
export class Sender {
  readonly #trial: Trial;
  readonly #driver: Driver;
  readonly #sent: Sent[] = [];

  constructor(trial: Trial, driver: Driver) {
    this.#trial = trial;
    this.#driver = driver;
  }

  /** Each value must be new in its group. */
  send(group: string, values: readonly string[], more: Partial<Send> = {}): Sent {
    const call = this.#driver.ask({ op: 'send', topic: this.#trial.topic, group, values, ...more });
    const sent = Object.assign(call, { group, values });
    this.#sent.push(sent);
    return sent;
  }

  get unanswered(): number {
    return this.#sent.filter(({ answer }) => answer === undefined).length;
  }

  answer(sent: Sent): Promise<Answer> {
    return this.#trial.answer(nameOf(sent), sent);
  }

  /** Waits until these sends have succeeded. Default: all so far. */
  async succeed(sends: readonly Sent[] = [...this.#sent]): Promise<void> {
    for (const sent of sends) expectOk(nameOf(sent), await this.answer(sent));
  }

  async untilQueued(): Promise<void> {
    await this.#trial.until('the event queued', () => this.#sent.every(({ queued }) => queued));
  }

  async isStored({ group, values }: Sent): Promise<boolean> {
    const stored = await this.#trial.stored();
    return stored.some((message) => message.group === group && message.value.toString() === values[0]);
  }

  /** Waits for all answers, reads the topic, and lets the history checker decide. */
  async check(): Promise<void> {
    const history = new History();
    for (const { group, values } of this.#sent) for (const value of values) history.sent(group, idOf(value));
    for (const sent of this.#sent) {
      const answer = await this.answer(sent);
      if (answer.ok && sent.values.length > 0)
        expectEqual(`the number of receipts of ${nameOf(sent)}`, answer.receipts?.length, sent.values.length);
      for (const [at, id] of sent.values.map(idOf).entries()) {
        const receipt = answer.ok ? answer.receipts?.[at] : undefined;
        if (receipt !== undefined) history.acknowledged(sent.group, id, receipt);
        else if (!answer.ok && answer.outcome === 'not-applied') history.failed(sent.group, id);
      }
    }
    for (const { group, value, partition, offset, sequence } of await this.#trial.stored()) {
      history.read({ group, id: idOf(value.toString()), partition, offset, sequence });
    }
    const verdict = history.verdict();
    for (const kind of ['duplicated', 'lost', 'phantom', 'outOfOrder', 'gaps', 'changed'] as const) {
      const [first] = verdict[kind];
      if (first === undefined) continue;
      const example = `${first.group}/${first.id}: ${first.detail}`;
      throw new Error(`the history checker found ${verdict[kind].length} ${kind}, such as ${example}`);
    }
  }
}

const nameOf = ({ group, values }: Sent): string => `the send of ${group}/${idOf(values[0] ?? '')}`;
