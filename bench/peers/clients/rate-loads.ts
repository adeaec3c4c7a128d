import type { Cluster, OrderedMessage, OrderedProducer, WithTimers } from '@seriatim/client';
import type { ClientLibrary } from '../../../packages/cli/src/bench/bench-consume.ts';
import { bulkSend, secondsSince } from '../../support/bulk-send.ts';
import { closedLoop } from './closed-loop.ts';
import { cycle, jsonMessages, KNOWN_GROUPS, knownGroup, madeUpOrders, randomValues } from './payloads.ts';
import type { Message } from './topic.ts';

const BULK_MESSAGES_PER_CALL = 250;
const TIMER_CALLERS = 4;
const TIMERS_PER_CALL = 1_000;
const HOUR_MILLISECONDS = 3_600_000;
const HANDLERS = 256;

export interface Senders {
  readonly senders: number;
  readonly groups: number;
  readonly hasIds?: boolean;
}

/** Loads that run as fast as they can for some seconds, and return their messages per second. */
export class RateLoads {
  readonly #cluster: Cluster;
  readonly #producer: OrderedProducer;
  #next: () => Message = cycle(madeUpOrders());
  #serial = 0;

  constructor(library: ClientLibrary, endpoints: readonly string[]) {
    this.#cluster = new library.Cluster({ endpoints });
    this.#producer = this.#cluster.producer();
  }

  /** Sends the lines of this file from now on, instead of made-up orders. */
  useFile(file: string): void {
    this.#next = cycle(jsonMessages(file));
  }

  /** Sends random values of this size to the known groups from now on. */
  useRandom(bytes: number): void {
    const value = randomValues(bytes);
    this.#next = () => ({ group: knownGroup(this.#serial++, KNOWN_GROUPS), value: value() });
  }

  fill(topic: string, messages: number): Promise<number> {
    return bulkSend(this.#producer, { topic, from: 0, to: messages, messageOf: this.#next });
  }

  send(topic: string, { senders, groups, hasIds }: Senders, seconds: number): Promise<number> {
    // A group remembers a limited number of ids, so each turn on one key has a new key.
    const hotKey = groups === 1 ? `hot-${this.#serial}` : undefined;
    return closedLoop(senders, seconds, () => {
      const number = this.#serial++;
      const message = { group: hotKey ?? knownGroup(number, groups), value: this.#next().value };
      return this.#producer.send(topic, message, hasIds ? { id: `id-${number}` } : undefined);
    });
  }

  bulk(topic: string, seconds: number, messagesInFlight = 32_000): Promise<number> {
    const callers = messagesInFlight / BULK_MESSAGES_PER_CALL;
    return this.#sendMany(topic, callers, BULK_MESSAGES_PER_CALL, seconds, this.#next);
  }

  /** Each message has a new group, and sets a timer that is due in an hour. */
  timers(topic: string, seconds: number): Promise<number> {
    const timers = { unpaid: { at: Date.now() + HOUR_MILLISECONDS, value: 'unpaid' } };
    const next = (): OrderedMessage & WithTimers => ({
      group: `order-${this.#serial++}`,
      value: 'created',
      timers,
    });
    return this.#sendMany(topic, TIMER_CALLERS, TIMERS_PER_CALL, seconds, next);
  }

  /** Reads from the first message. It ends early at the end of the topic. */
  async read(topic: string, seconds: number): Promise<number> {
    const start = performance.now();
    let messages = 0;
    for await (const batch of this.#cluster.reader().readBatches({ topic, untilEnd: true })) {
      messages += batch.length;
      if (secondsSince(start) > seconds) break;
    }
    return messages / secondsSince(start);
  }

  /** Runs an empty handler from the first message. It ends early at the end of the topic. */
  async replay(topic: string, seconds: number): Promise<number> {
    const { subscriptions, topics } = this.#cluster.admin;
    const { partitions } = await topics.get(topic);
    const backlog = partitions.reduce((sum, { highWatermark }) => sum + highWatermark, 0);
    const subscription = `replay-${this.#serial++}`;
    await subscriptions.create({ topic, name: subscription });
    const consumer = this.#cluster.consumer({ topic, subscription });
    const start = performance.now();
    const timer = setTimeout(() => void consumer.close(), seconds * 1000);
    let handled = 0;
    const handler = (): void => {
      if (++handled === backlog) setImmediate(() => void consumer.close());
    };
    await consumer.run(handler, { concurrency: HANDLERS });
    const perSecond = handled / secondsSince(start);
    clearTimeout(timer);
    await subscriptions.delete(topic, subscription);
    return perSecond;
  }

  async #sendMany(
    topic: string,
    callers: number,
    length: number,
    seconds: number,
    next: () => OrderedMessage,
  ): Promise<number> {
    const calls = await closedLoop(callers, seconds, async () => {
      const [failure] = (await this.#producer.sendSettled(topic, Array.from({ length }, next))).failures;
      if (failure !== undefined) throw failure.error;
    });
    return calls * length;
  }
}
