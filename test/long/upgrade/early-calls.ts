import type { OrderedProducer, SeriatimError, StepConsumer } from '@seriatim/client';
import { expect } from 'vitest';
import type { ProcessCluster } from '../../support/process-cluster.ts';
import { httpCaller } from '../ledger/calls/wire-callers.ts';
import { SUBSCRIPTION } from '../ledger/steps/account.ts';

const TOPIC = 'early-calls';
const MESSAGE = { group: 'account', value: 'pay' };
const PATIENCE_MILLISECONDS = 60_000;

/**
 * A program that uses ids and replies from before an upgrade until after it. One producer and one
 * worker run all the time. The state counts the steps, and is also the reply.
 */
export class EarlyCalls {
  readonly #nodes: ProcessCluster;
  readonly #producer: OrderedProducer;
  /** The code with which `step.reply` has failed, by the number of the step. */
  readonly #replyRefusals = new Map<number, string>();
  #worker: StepConsumer | undefined;
  #plainSends = 0;

  constructor(nodes: ProcessCluster) {
    this.#nodes = nodes;
    this.#producer = nodes.cluster.producer();
  }

  async start(): Promise<void> {
    const { cluster } = this.#nodes;
    await cluster.admin.topics.create({ name: TOPIC, partitions: 1 });
    await cluster.admin.subscriptions.create({ topic: TOPIC, name: SUBSCRIPTION, steps: true });
    this.#worker = cluster.consumer({ topic: TOPIC, subscription: SUBSCRIPTION, steps: true });
    void this.#worker.run((_, step) => {
      const steps = `${Number(`${step.state ?? 0}`) + 1}`;
      step.set(steps);
      try {
        step.reply(steps);
      } catch (error) {
        this.#replyRefusals.set(Number(steps), (error as SeriatimError).code);
      }
    });
  }

  /** Below level 9, ids and calls store nothing. A reply fails too, but its step can commit. */
  async expectRefused(): Promise<void> {
    const refusal = { code: 'UNSUPPORTED', outcome: 'not-applied' };
    for (const attempt of [() => this.#send(), () => this.#call()]) {
      await expect(attempt()).rejects.toMatchObject(refusal);
      this.#producer.resumeGroup(TOPIC, MESSAGE.group);
    }
    const { sequence } = await this.#producer.send(TOPIC, MESSAGE);
    expect(sequence).toBe(++this.#plainSends);
    await this.#expectSteps(this.#plainSends);
    expect(this.#replyRefusals.get(sequence)).toBe('UNSUPPORTED');
  }

  /** From level 9 on, the refused ids work. Each further try is a repeat, at any node. */
  async expectAnswered(): Promise<void> {
    const [sent, called] = [this.#plainSends + 1, this.#plainSends + 2];
    expect(await this.#send()).toMatchObject({ sequence: sent });
    expect(await this.#send()).toMatchObject({ sequence: sent, duplicate: true });
    expect(`${await this.#call()}`).toBe(`${called}`);
    for (const { http } of this.#nodes.ports)
      expect(await httpCaller(http)(TOPIC, { ...MESSAGE, id: 'called' })).toMatchObject({
        duplicate: true,
        reply: `${called}`,
      });
    await this.#expectSteps(called);
  }

  close(): void {
    this.#worker?.abort();
  }

  #send(): Promise<unknown> {
    return this.#producer.send(TOPIC, MESSAGE, { id: 'sent' });
  }

  #call(): Promise<Buffer> {
    return this.#producer.call(TOPIC, SUBSCRIPTION, MESSAGE, { id: 'called' });
  }

  async #expectSteps(steps: number): Promise<void> {
    const { subscriptions } = this.#nodes.cluster.admin;
    const state = async (): Promise<string> =>
      `${await subscriptions.state(TOPIC, SUBSCRIPTION, MESSAGE.group)}`;
    await expect.poll(state, { timeout: PATIENCE_MILLISECONDS }).toBe(`${steps}`);
    expect(await this.#nodes.storedMessages(TOPIC)).toBe(steps);
  }
}
