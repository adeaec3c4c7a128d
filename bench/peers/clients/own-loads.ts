import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster, OrderedProducer } from '@seriatim/client';
import type { ClientLibrary } from '../../../packages/cli/src/bench/bench-consume.ts';
import { bulkSend } from '../../support/bulk-send.ts';
import { median } from '../../support/statistics.ts';
import { randomValues } from '../../support/values.ts';

const VALUE = randomBytes(100);
const PARTITIONS = 8;
/** Shorter than the wait of a `Dialogue`, so that the client says why a send is stuck. */
const SEND_MILLISECONDS_MAX = 110_000;
const STEADY_PER_SECOND = 200;
const STEADY_GROUPS = 100;
const WARM_UP_CALLERS = 16;
const HOPS = 5;
const HOP_GROUPS = 16;
const TOPICS_AT_ONCE = 4;
const BALLAST_BYTES = 64 * 1024;
const BALLAST_MESSAGES = 8;

type Topics = Cluster['admin']['topics'];
/** How a handler passes a message on. */
export type Hop = 'step' | 'send';
/** When a send was planned, in milliseconds since 1970, and how long it took from then. */
export type Latency = readonly [plannedAt: number, milliseconds: number];

/** The loads that only Seriatim has. They run in a process of their own: see own-main.ts. */
export class OwnLoads {
  readonly #cluster: Cluster;
  readonly #producer: OrderedProducer;
  #steady: { isOver: boolean; latencies: Promise<Latency[]> } | undefined;
  #arrived = (): void => {};

  constructor(library: ClientLibrary, endpoints: readonly string[]) {
    this.#cluster = new library.Cluster({ endpoints });
    this.#producer = this.#cluster.producer({ timeout: SEND_MILLISECONDS_MAX });
  }

  async create(topic: Parameters<Topics['create']>[0]): Promise<void> {
    await this.#cluster.admin.topics.create({ partitions: PARTITIONS, ...topic });
  }

  async alter(topic: string, change: Parameters<Topics['alter']>[1]): Promise<void> {
    await this.#cluster.admin.topics.alter(topic, change);
  }

  async delete(topic: string): Promise<void> {
    await this.#cluster.admin.topics.delete(topic);
  }

  async count(topic: string): Promise<Record<'messages' | 'routes' | 'sleeping', number>> {
    const { partitions } = await this.#cluster.admin.topics.get(topic);
    const sum = (field: 'highWatermark' | 'groups' | 'sleepingGroups'): number =>
      partitions.reduce((total, partition) => total + partition[field], 0);
    return { messages: sum('highWatermark'), routes: sum('groups'), sleeping: sum('sleepingGroups') };
  }

  async countTimers(topic: string): Promise<number> {
    return (await this.#cluster.admin.timers.list(topic, { limit: 1 })).total;
  }

  /** Sends a message to each group from `from` to before `to`. With `due`, it also sets a timer. */
  async fill(topic: string, from: number, to: number, due: number | null): Promise<void> {
    const content =
      due === null ? { value: VALUE } : { value: 'created', timers: { unpaid: { at: due, value: VALUE } } };
    const messageOf = (number: number) => ({ group: `order-${number}`, ...content });
    await bulkSend(this.#producer, { topic, from, to, messageOf });
  }

  /** Makes the topic's log grow by 512 KiB, and its state hardly at all. */
  async addBallast(topic: string): Promise<void> {
    const value = randomValues(BALLAST_BYTES);
    const messages = Array.from({ length: BALLAST_MESSAGES }, () => ({ group: 'ballast', value: value() }));
    await this.#producer.send(topic, messages);
  }

  /** Makes many single sends, so that compilers optimize their path in the client and the nodes. */
  async warmUp(topic: string, seconds: number): Promise<void> {
    const end = performance.now() + seconds * 1000;
    let sent = 0;
    const caller = async (): Promise<void> => {
      while (sent < STEADY_GROUPS || performance.now() < end) await this.#sendSingle(topic, sent++);
    };
    await Promise.all(Array.from({ length: WARM_UP_CALLERS }, caller));
  }

  /** Sends on a schedule until {@link endSteady}, whether or not earlier messages are stored. */
  async beginSteady(topic: string): Promise<void> {
    const steady = { isOver: false, latencies: Promise.resolve<Latency[]>([]) };
    const run = async (): Promise<Latency[]> => {
      const sends: Promise<Latency>[] = [];
      const [start, wallStart] = [performance.now(), Date.now()];
      while (!steady.isOver) {
        const planned = start + (sends.length * 1000) / STEADY_PER_SECOND;
        if (planned > performance.now()) await sleep(planned - performance.now());
        // A timer can fire a little early.
        const from = Math.min(planned, performance.now());
        const latency = (): Latency => [wallStart + from - start, performance.now() - from];
        sends.push(this.#sendSingle(topic, sends.length).then(latency));
      }
      return Promise.all(sends);
    };
    steady.latencies = run();
    this.#steady = steady;
  }

  async endSteady(): Promise<Latency[]> {
    if (this.#steady === undefined) throw new Error('no steady load runs');
    this.#steady.isOver = true;
    return this.#steady.latencies;
  }

  /** Makes a chain of topics. Each has a handler that passes its messages to the next one. */
  async openChain(hop: Hop): Promise<void> {
    const cluster = this.#cluster;
    for (let link = HOPS; link >= 0; link--) {
      const [topic, next] = [`${hop}-${link}`, `${hop}-${link + 1}`];
      const steps = link < HOPS && hop === 'step';
      const source = { topic, subscription: 'chain' };
      await this.create({ name: topic });
      await cluster.admin.subscriptions.create({ topic, name: 'chain', steps, emitsTo: steps ? [next] : [] });
      if (link === HOPS) void cluster.consumer(source).run(() => this.#arrived());
      else if (steps) {
        void cluster.consumer({ ...source, steps }).run(({ group }, step) => {
          step.set(VALUE);
          step.emit(next, { group, value: VALUE });
        });
      } else {
        void cluster.consumer(source).run(async ({ group }) => {
          await this.#producer.send(next, { group, value: VALUE });
        });
      }
    }
  }

  /** Passes one message at a time through a chain. Returns the median time, in milliseconds. */
  async passChain(hop: Hop, seconds: number): Promise<number> {
    const times: number[] = [];
    const end = performance.now() + seconds * 1000;
    do {
      // The changing pause keeps the caller out of step with the timers of the nodes.
      await sleep(1 + ((7 * times.length) % 11));
      const start = performance.now();
      const arrival = new Promise<void>((resolve) => {
        this.#arrived = resolve;
      });
      const message = { group: `g${times.length % HOP_GROUPS}`, value: VALUE };
      await Promise.all([arrival, this.#producer.send(`${hop}-0`, message)]);
      times.push(performance.now() - start);
    } while (performance.now() < end);
    return median(times);
  }

  /** Creates these topics, each with a subscription and a message. */
  async createMany(names: readonly string[]): Promise<void> {
    const left = [...names];
    const creator = async (): Promise<void> => {
      for (let topic = left.shift(); topic !== undefined; topic = left.shift()) {
        await this.create({ name: topic });
        await this.#cluster.admin.subscriptions.create({ topic, name: 'worker' });
        await this.#sendSingle(topic, 0);
      }
    };
    await Promise.all(Array.from({ length: TOPICS_AT_ONCE }, creator));
  }

  #sendSingle(topic: string, number: number): Promise<unknown> {
    return this.#producer.send(topic, { group: `user-${number % STEADY_GROUPS}`, value: VALUE });
  }
}
