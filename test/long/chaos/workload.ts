import { Cluster, DEFAULT_PRODUCER_CONFIG, OrderedProducer, Reader, SeriatimError } from '@seriatim/client';
import type { History } from '@seriatim/testkit';
import { pause } from '../../../scripts/lib/node-process.mjs';

/** What a {@link ChaosProducer} sends, and whom it tells. */
export interface ProducerOptions {
  readonly name: string;
  readonly topic: string;
  readonly endpoints: readonly string[];
  readonly history: Pick<History, 'sent' | 'acknowledged' | 'failed'>;
  readonly random: () => number;
  /** The groups `group-0`, `group-1`, …: the first ones get the most messages. */
  readonly groups: number;
  /** Calls under way at a time. */
  readonly calls: number;
  readonly pauseMilliseconds: number;
  readonly attemptTimeout?: number;
  /** Bytes that each message has beside its id. */
  readonly ballastBytes?: number;
}

/** A message without a receipt. */
export interface SendFailure {
  readonly at: number;
  readonly group: string;
  readonly id: string;
  readonly error: SeriatimError;
}

/** The name of one of so many groups. The first ones are chosen most often. */
export function someGroup(groups: number, random: () => number): string {
  return `group-${Math.floor(groups * random() ** 2)}`;
}

/**
 * Sends to random groups, with a pause after each call, until told to stop; tells the history about
 * every message and what became of it.
 */
export class ChaosProducer {
  readonly failures: SendFailure[] = [];
  /** Longest time without any acknowledgement, milliseconds. */
  longestGap = 0;
  readonly #options: ProducerOptions;
  readonly #cluster: Cluster;
  readonly #producer: OrderedProducer;
  #lastAcknowledged = performance.now();
  #stopped = false;
  #next = 1;

  constructor(options: ProducerOptions) {
    this.#options = options;
    this.#cluster = new Cluster({ endpoints: options.endpoints });
    const { attemptTimeout = DEFAULT_PRODUCER_CONFIG.attemptTimeout } = options;
    this.#producer = new OrderedProducer({ cluster: this.#cluster, attemptTimeout });
  }

  get topic(): string {
    return this.#options.topic;
  }

  /** Resolves after {@link stop}, when everything under way is settled. */
  async run(): Promise<void> {
    await Promise.all(Array.from({ length: this.#options.calls }, () => this.#callLoop()));
    await this.#producer.close();
    this.#cluster.close();
  }

  stop(): void {
    this.#stopped = true;
  }

  async #callLoop(): Promise<void> {
    const { name, topic, history, random, groups, pauseMilliseconds, ballastBytes = 0 } = this.#options;
    const key = Buffer.alloc(ballastBytes);
    while (!this.#stopped) {
      const group = someGroup(groups, random);
      const count = 1 + Math.floor(random() * 8);
      const ids = Array.from({ length: count }, () => `${name}-${this.#next++}`);
      for (const id of ids) history.sent(group, id, name);
      const messages = ids.map((id) => ({ group, key, value: id }));
      const result = await this.#producer.sendSettled(topic, messages);
      for (const [index, id] of ids.entries()) this.#settle(group, id, result.at(index));
      await pause(pauseMilliseconds);
    }
  }

  #settle(
    group: string,
    id: string,
    outcome: ReturnType<Awaited<ReturnType<OrderedProducer['sendSettled']>>['at']>,
  ): void {
    const { history } = this.#options;
    if (outcome instanceof SeriatimError) {
      this.failures.push({ at: Date.now(), group, id, error: outcome });
      if (outcome.outcome === 'not-applied') history.failed(group, id);
      return;
    }
    const now = performance.now();
    this.longestGap = Math.max(this.longestGap, now - this.#lastAcknowledged);
    this.#lastAcknowledged = now;
    history.acknowledged(group, id, outcome);
  }
}

/**
 * Reads all partitions and tells the history; checks that each partition's offsets rise without
 * skips (C4).
 */
export class ChaosReader {
  readonly skips: string[] = [];
  readonly #cluster: Cluster;
  readonly #topic: string;
  readonly #history: History;
  readonly #next = new Map<number, number>();
  readonly #controller = new AbortController();
  #count = 0;

  constructor(topic: string, endpoints: readonly string[], history: History) {
    this.#cluster = new Cluster({ endpoints });
    this.#topic = topic;
    this.#history = history;
  }

  /** Messages read. */
  get count(): number {
    return this.#count;
  }

  /** First offset of a partition that was not read. */
  next(partition: number): number {
    return this.#next.get(partition) ?? 0;
  }

  /** Follows the topic until {@link stop}. Rejects when reading failed. */
  async follow(): Promise<void> {
    try {
      await this.#read(false);
    } catch (error) {
      if (!this.#controller.signal.aborted) throw error;
    } finally {
      this.#cluster.close();
    }
  }

  /** Reads everything that is there now, once. */
  async readAll(): Promise<void> {
    try {
      await this.#read(true);
    } finally {
      this.#cluster.close();
    }
  }

  stop(): void {
    this.#controller.abort();
  }

  async #read(untilEnd: boolean): Promise<void> {
    const reader = new Reader({ cluster: this.#cluster });
    const options = { topic: this.#topic, untilEnd, signal: this.#controller.signal };
    for await (const batch of reader.readBatches(options)) {
      for (const message of batch) {
        const { partition, offset, sequence, group } = message;
        const expected = this.#next.get(partition) ?? 0;
        if (offset !== expected)
          this.skips.push(`partition ${partition}: offset ${offset} after ${expected - 1}`);
        this.#next.set(partition, offset + 1);
        this.#count++;
        this.#history.read({ partition, offset, sequence, group, id: message.value.toString() });
      }
    }
  }
}
