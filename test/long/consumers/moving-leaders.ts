import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { Random } from '../../../packages/testkit/src/simulation/random.ts';
import { HandlingRecord, type Outcome } from '../../../packages/testkit/test/hand-over/handling-record.ts';
import type { ProcessCluster } from '../../support/process-cluster.ts';

const GROUPS = 120;
/** With this load, one node gathers the leaders of the topic. */
const BURST = { messages: 4, bytes: 200, pauseMilliseconds: 10 };
/** The sender waits while this many messages are not done. */
const BACKLOG_MAX = 1_000;
const PATIENCE = { timeout: 120_000, interval: 50 };

/**
 * Sends to a topic while its leaders move: the nodes gather and balance them, and the node that
 * leads the most is stopped in an orderly way, again and again. The caller handles the messages.
 */
export class MovingLeaders {
  readonly random = new Random('hand-over');
  readonly record: HandlingRecord;
  readonly #figures = { sent: 0, handOvers: 0, nodeStops: 0 };
  readonly #nodes: ProcessCluster;
  readonly #topic: string;
  readonly #leaders = new Map<number, number>();
  #isLoading = true;

  /** `troublePart` of the handlers' calls fail or postpone. */
  constructor(nodes: ProcessCluster, topic: string, troublePart: number) {
    this.#nodes = nodes;
    this.#topic = topic;
    this.record = new HandlingRecord(() => performance.now(), this.random, troublePart);
  }

  get figures(): object {
    const { counts, violations } = this.record;
    const repeated = violations.filter((one) => one.endsWith('was repeated')).length;
    return { ...this.#figures, ...counts, repeated, violations: violations.length };
  }

  /** Handles one message. Some calls take longer than a leader waits for them. */
  async handle(group: string, value: unknown, attempt: number): Promise<Outcome> {
    this.record.begin(group, Number(value), attempt);
    await sleep(this.random.exponential(this.random.chance(0.1) ? 150 : 10));
    return this.record.end(group, Number(value));
  }

  /** Resolves when partitions have changed their leader so often, and all messages are done. */
  async run(handOvers: number): Promise<void> {
    const moving = this.#move(handOvers).finally(() => {
      this.#isLoading = false;
    });
    await Promise.all([moving, this.#send(), this.#watchLeaders()]);
    await expect.poll(() => this.record.counts.done, PATIENCE).toBe(this.#figures.sent);
  }

  async #move(handOvers: number): Promise<void> {
    const nodes = this.#nodes;
    const { counts } = this.record;
    const ledBy = (id: number): number => [...this.#leaders.values()].filter((one) => one === id).length;
    // The first hand-overs are those of the gathering.
    await expect.poll(() => this.#figures.handOvers, PATIENCE).toBeGreaterThan(0);
    while (this.#figures.handOvers < handOvers) {
      const goal = counts.done + 4 * GROUPS;
      await expect.poll(() => counts.done, PATIENCE).toBeGreaterThan(goal);
      const busiest = nodes.nodes.reduce((one, other) => (ledBy(other.id) > ledBy(one.id) ? other : one));
      expect(await nodes.stop(busiest)).toBe(true);
      expect(busiest.logTail()).not.toContain('no other node took over');
      this.#figures.nodeStops++;
      await nodes.startAll();
    }
  }

  /** Each value is the message's number in its group. */
  async #send(): Promise<void> {
    const producer = this.#nodes.cluster.producer();
    const numbers = new Map<string, number>();
    const sends: Promise<unknown>[] = [];
    for (; this.#isLoading; await sleep(BURST.pauseMilliseconds)) {
      if (this.#figures.sent - this.record.counts.done > BACKLOG_MAX) continue;
      const group = `g${this.random.below(GROUPS)}`;
      for (let left = BURST.messages; left > 0; left--) {
        const number = (numbers.get(group) ?? 0) + 1;
        numbers.set(group, number);
        sends.push(producer.send(this.#topic, { group, value: String(number).padEnd(BURST.bytes) }));
        this.#figures.sent++;
      }
    }
    await Promise.all(sends);
    await producer.close();
  }

  /** Counts only the hand-overs after which another node answers as the leader. */
  async #watchLeaders(): Promise<void> {
    for (; this.#isLoading; await sleep(200)) {
      const { partitions } = await this.#nodes.admin.topics.get(this.#topic);
      for (const { partition, leader, silent } of partitions) {
        if (silent || leader === 0) continue;
        if ((this.#leaders.get(partition) ?? leader) !== leader) this.#figures.handOvers++;
        this.#leaders.set(partition, leader);
      }
    }
  }
}
