import type { Cluster, DescribeTopicResponse, OrderedProducer, StepConsumer } from '@seriatim/client';
import { expect } from 'vitest';
import { until } from '../../../scripts/lib/node-process.mjs';

/** The groups of this topic have a state and two far timers. */
const ACCOUNTS = 'idle-accounts';
/** The groups of this topic have only messages, so the release can put them to sleep. */
const PLAIN = 'idle-plain';
const TOPICS = [ACCOUNTS, PLAIN];
const SUBSCRIPTION = 'ledger';
const PARTITIONS = 3;
const GROUPS = Array.from({ length: 40 }, (_, number) => `group-${number}`);
const MOVED = 'group-0';
const FOLLOWED = [MOVED, 'group-1'];
const FAR_MILLISECONDS = 86_400_000;
const PATIENCE_MILLISECONDS = 60_000;

/**
 * Groups that are idle during an upgrade, with readers that follow some of them. One group of each
 * topic has moved. The state of an account lists the values of its messages.
 */
export class IdleAccounts {
  readonly #cluster: Cluster;
  readonly #producer: OrderedProducer;
  readonly #stopped = new AbortController();
  readonly #due = Date.now() + FAR_MILLISECONDS;
  /** The values that each group has got, in both topics. */
  readonly #sent = new Map(GROUPS.map((group): [string, string[]] => [group, []]));
  readonly #followers: { group: string; seen: string[] }[] = [];
  #worker: StepConsumer | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#producer = cluster.producer();
  }

  /** Call it on the release. It resolves when the plain groups sleep. */
  async start(): Promise<void> {
    const { routes, subscriptions, topics } = this.#cluster.admin;
    for (const name of TOPICS) await topics.create({ name, partitions: PARTITIONS });
    await subscriptions.create({ topic: ACCOUNTS, name: SUBSCRIPTION, steps: true });
    this.#work();
    await this.#send(GROUPS, 'open');
    for (const topic of TOPICS) for (const group of FOLLOWED) void this.#follow(topic, group);
    for (const group of GROUPS)
      await this.#producer.schedule(ACCOUNTS, { group, name: 'producer', at: this.#due + 1, value: 'far' });
    for (const topic of TOPICS) {
      const { partition } = await routes.get(topic, MOVED);
      await routes.move(topic, [MOVED], (partition + 1) % PARTITIONS);
    }
    await this.#send([MOVED], 'moved');
    await this.#expectContents();
    for (const topic of TOPICS) await topics.alter(topic, { groupTtl: '1s', cleanupInterval: '1s' });
    await this.#untilSleeping(PLAIN, GROUPS.length - 1);
  }

  async expectAccountsAwake(): Promise<void> {
    expect(await this.#count(ACCOUNTS)).toEqual({ awake: GROUPS.length, sleeping: 0 });
    await this.#expectContents();
  }

  /** Waits until all groups sleep, also the moved ones. */
  async allSleep(): Promise<void> {
    for (const topic of TOPICS) await this.#untilSleeping(topic, GROUPS.length);
    await this.#expectContents();
  }

  /** Each group must go on with its sequence and its state, and its timers must still work. */
  async wakeAndCheck(): Promise<void> {
    await this.allSleep();
    await this.#send(GROUPS, 'woken');
    await this.allSleep();
    for (const group of GROUPS) {
      const cancel = await this.#producer.cancelTimer(ACCOUNTS, { group, name: 'producer' });
      expect(cancel, group).toMatchObject({ cancelled: true });
    }
    await this.#send(GROUPS, 'close');
    await this.#expectContents([]);
  }

  close(): void {
    this.#stopped.abort();
    this.#worker?.abort();
  }

  #work(): void {
    this.#worker = this.#cluster.consumer({ topic: ACCOUNTS, subscription: SUBSCRIPTION, steps: true });
    void this.#worker.run(({ value }, step) => {
      step.set(`${step.state ?? ''}${value};`);
      if (`${value}` === 'open') step.setTimer('handler', { at: this.#due, value: 'far' });
      if (`${value}` === 'close') step.cancelTimer('handler');
    });
  }

  async #follow(topic: string, group: string): Promise<void> {
    const seen: string[] = [];
    this.#followers.push({ group, seen });
    try {
      const messages = this.#cluster.reader().read({ topic, group, signal: this.#stopped.signal });
      for await (const { sequence, value } of messages) seen.push(`${sequence} ${value}`);
    } catch (error) {
      seen.push(`${error}`);
    }
  }

  async #send(groups: readonly string[], value: string): Promise<void> {
    const sequences = groups.map((group) => this.#valuesOf(group).push(value));
    for (const topic of TOPICS) {
      const receipts = await this.#producer.send(
        topic,
        groups.map((group) => ({ group, value })),
      );
      expect(
        receipts.map(({ sequence }) => sequence),
        `${topic} ${value}`,
      ).toEqual(sequences);
    }
  }

  /** Waits until states, timers and followers show all that was sent. This wakes no group. */
  async #expectContents(timers = [this.#due, this.#due + 1]): Promise<void> {
    const { admin } = this.#cluster;
    const contentsOf = async (group: string) => ({
      group,
      state: `${await admin.subscriptions.state(ACCOUNTS, SUBSCRIPTION, group)}`,
      timers: (await admin.timers.list(ACCOUNTS, { group })).timers.map(({ dueMs }) => dueMs),
    });
    const patience = { timeout: PATIENCE_MILLISECONDS, interval: 200 };
    await expect
      .poll(() => Promise.all(GROUPS.map(contentsOf)), patience)
      .toEqual(GROUPS.map((group) => ({ group, state: `${this.#valuesOf(group).join(';')};`, timers })));
    const followers = this.#followers.map(({ group }) => ({
      group,
      seen: this.#valuesOf(group).map((value, at) => `${at + 1} ${value}`),
    }));
    await expect.poll(() => this.#followers, patience).toEqual(followers);
  }

  #untilSleeping(topic: string, groups: number): Promise<void> {
    return until(`the sleep of ${topic}`, PATIENCE_MILLISECONDS, async () => {
      const { awake, sleeping } = await this.#count(topic);
      if (awake > GROUPS.length - groups || sleeping < groups)
        throw new Error(`${awake} groups are awake, and ${sleeping} sleep`);
      return true;
    });
  }

  async #count(topic: string): Promise<{ awake: number; sleeping: number }> {
    let partitions: DescribeTopicResponse['partitions'] = [];
    await until(`an answer of all leaders of ${topic}`, PATIENCE_MILLISECONDS, async () => {
      ({ partitions } = await this.#cluster.admin.topics.get(topic));
      return partitions.every(({ silent }) => !silent);
    });
    return {
      awake: partitions.reduce((sum, { groups }) => sum + groups, 0),
      sleeping: partitions.reduce((sum, { sleepingGroups }) => sum + sleepingGroups, 0),
    };
  }

  #valuesOf(group: string): string[] {
    return this.#sent.get(group) ?? [];
  }
}
