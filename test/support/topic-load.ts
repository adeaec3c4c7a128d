import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OrderedProducer } from '@seriatim/client';
import { checkHandled } from '@seriatim/testkit';
import { expect } from 'vitest';
import { pause, until } from '../../scripts/lib/node-process.mjs';
import { ConsumerFleet } from './consumer-fleet.ts';
import type { ProcessCluster } from './process-cluster.ts';
import { untilSettled } from './subscriptions.ts';

const OLD_GROUPS = 60;
const CONSUMERS = 3;

/**
 * Sends to 60 groups and to new ones, wave after wave, while consumer processes work on the topic.
 * {@link end} checks what they handled.
 */
export class TopicLoad {
  /** Groups that get a message in each wave. */
  readonly groups: readonly string[] = Array.from({ length: OLD_GROUPS }, (_, at) => `old-${at}`);
  /** What was sent to each group, in order. */
  readonly sent = new Map<string, string[]>();
  readonly #cluster: ProcessCluster;
  readonly #topic: string;
  readonly #directory = mkdtempSync(join(tmpdir(), 'seriatim-load-'));
  readonly #fleet: ConsumerFleet;
  readonly #producer: OrderedProducer;
  #waves = 0;
  #stopped = false;
  #running: Promise<void> = Promise.resolve();

  private constructor(cluster: ProcessCluster, topic: string) {
    this.#cluster = cluster;
    this.#topic = topic;
    this.#producer = new OrderedProducer({ cluster: cluster.cluster });
    const { endpoints } = cluster;
    this.#fleet = new ConsumerFleet({ endpoints, topic, subscription: 'all', directory: this.#directory });
  }

  /** Resolves when messages flow through all consumers. The topic must exist, without messages. */
  static async start(cluster: ProcessCluster, topic: string): Promise<TopicLoad> {
    await cluster.cluster.admin.subscriptions.create({ topic, name: 'all' });
    const load = new TopicLoad(cluster, topic);
    for (let count = 0; count < CONSUMERS; count++) load.#fleet.start();
    load.#running = load.#run();
    const isWorking = (): boolean => load.#fleet.names.every((name) => load.#fleet.worked(name));
    await until('consumers work', 30_000, isWorking);
    return load;
  }

  /** Resolves after this many more waves. */
  async pass(waves: number): Promise<void> {
    const end = this.#waves + waves;
    await until(`${waves} more waves are sent`, 30_000, () => this.#waves >= end);
  }

  /** Waits until all is settled. Fails if a message was lost, or handled twice or out of order. */
  async end(): Promise<void> {
    this.#stopped = true;
    await this.#running;
    await untilSettled(this.#cluster.endpoints, this.#topic, 'all', 60_000);
    await this.#fleet.stopAll();
    const report = checkHandled(this.#fleet.entries(), this.sent);
    expect(report.violations.slice(0, 10)).toEqual([]);
    expect(report.acked).toBe([...this.sent.values()].reduce((sum, values) => sum + values.length, 0));
    expect([...this.#fleet.unexpectedEnds, ...this.#cluster.unexpectedEnds]).toEqual([]);
  }

  /** Ends all processes, also after a failure. */
  async destroy(): Promise<void> {
    this.#stopped = true;
    await this.#running.catch(() => {});
    await this.#producer.close();
    await this.#fleet.killAll();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      const wave = this.#waves;
      // A new group gets messages in three waves.
      const groups = [...this.groups, ...[0, 1, 2].map((age) => `new-${Math.max(0, wave - age)}`)];
      const messages = [...new Set(groups)].map((group) => ({ group, value: `${wave}` }));
      for (const { group, value } of messages) {
        this.sent.set(group, [...(this.sent.get(group) ?? []), value]);
      }
      await this.#producer.sendOrderedMessages(this.#topic, messages);
      this.#waves++;
      await pause(20);
    }
  }
}
