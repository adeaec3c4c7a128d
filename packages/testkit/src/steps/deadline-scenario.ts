/**
 * Handles the same stored messages live, as a backlog and in a replay, and compares the results.
 */
import type { Cluster, ConsumedMessage, Consumer, Step } from '@seriatim/client';
import { Random } from '../simulation/random.ts';
import { decide, type Event, expectedStates, type StoredEvent, TIMER_NAMES } from './deadline-handler.ts';

const GROUPS = ['g0', 'g1', 'g2', 'g3'];
const SENDS = 30;
const PARTITIONS = 2;
/** The scenario gives up after this many looks without a new step. */
const LOOKS_MAX = 600;
const LOOK_MILLISECONDS = 100;

/** Where the scenario runs: on the test broker, on simulated nodes or on real ones. */
export interface DeadlineWorld {
  readonly cluster: Cluster;
  pass(milliseconds: number): Promise<void>;
  /** Called between two sends and between two looks. It may kill a node. */
  disturb?(random: Random): Promise<void>;
  /** Groups move between the sends. A rewind does not reach over a move, so a reset replays. */
  readonly moves?: boolean;
}

/** Throws if a result differs from the model. Returns how many timers came ahead of their place. */
export async function checkDeadlines(world: DeadlineWorld, seed: number): Promise<number> {
  const scenario = new DeadlineScenario(world, seed);
  try {
    return await scenario.run();
  } finally {
    await scenario.close();
  }
}

class DeadlineScenario {
  readonly #world: DeadlineWorld;
  readonly #seed: number;
  readonly #random: Random;
  readonly #topic: string;
  readonly #out: string;
  readonly #consumers: Consumer[] = [];
  /** By group and sequence, because a consumer can get a message twice. */
  readonly #stored = new Map<string, Map<number, StoredEvent>>();
  readonly #emitted = new Map<string, Map<number, { readonly state: string; readonly sequence: number }>>();
  #ahead = 0;

  constructor(world: DeadlineWorld, seed: number) {
    this.#world = world;
    this.#seed = seed;
    this.#random = new Random(`deadlines ${seed}`);
    this.#topic = `deadlines-${seed}`;
    this.#out = `results-${seed}`;
  }

  async run(): Promise<number> {
    const { groups, subscriptions } = this.#world.cluster.admin;
    await this.#create();
    this.#work('live');
    const sent = await this.#send();
    await this.#until('the messages are read', () => this.#count(this.#stored) === sent);
    await this.#compare('live', 1);
    this.#work('late');
    await this.#compare('late', 1);
    if (this.#world.moves) await subscriptions.reset(this.#topic, 'late', 'earliest', { state: 'clear' });
    else
      for (const group of this.#stored.keys())
        await groups.rewind(this.#topic, 'late', group, 1, { state: 'clear' });
    await this.#compare('late', 2);
    return this.#ahead;
  }

  async close(): Promise<void> {
    for (const consumer of this.#consumers) consumer.abort();
  }

  async #create(): Promise<void> {
    const { subscriptions, topics } = this.#world.cluster.admin;
    const [topic, out] = [this.#topic, this.#out];
    for (const name of [topic, out]) {
      await topics.create({ name, partitions: PARTITIONS, compress: 1 });
      await subscriptions.create({ topic: name, name: 'read' });
    }
    const settings = { steps: true, timersInOrder: true, emitsTo: [out], backoff: 10, maxDeliveries: 100 };
    for (const name of ['live', 'late']) await subscriptions.create({ topic, name, ...settings });
    void this.#quiet(this.#world.cluster.consumer({ topic, subscription: 'read' })).run((message) => {
      if (!message.timer) entry(this.#stored, message.group).set(message.sequence, eventOf(message));
    });
    void this.#quiet(this.#world.cluster.consumer({ topic: out, subscription: 'read' })).run((message) => {
      entry(this.#emitted, message.group).set(message.sequence, JSON.parse(`${message.value}`));
    });
  }

  #work(subscription: string): void {
    const failures = this.#random.fork(subscription);
    const handle = (messages: readonly ConsumedMessage[], step: Step): void => {
      for (const message of messages) {
        const { group, sequence } = message;
        const { state, timers } = decide(this.#seed, `${step.state ?? ''}`, eventOf(message));
        step.set(state);
        step.emit(this.#out, {
          group: `${subscription}/${group}`,
          value: JSON.stringify({ state, sequence }),
        });
        for (const { name, at, event } of timers) {
          if (at === undefined) step.cancelTimer(name);
          else step.setTimer(name, { at, value: JSON.stringify(event) });
        }
      }
      if (failures.chance(0.03)) throw new Error('flaky');
    };
    const consumer = this.#world.cluster.consumer({ topic: this.#topic, subscription, steps: true });
    void this.#quiet(consumer).run(handle, { messagesPerTask: this.#random.pick([1, 1, 5]) });
  }

  #quiet<Some extends Pick<Consumer, 'events'>>(consumer: Some): Some {
    for (const event of ['connected', 'disconnected', 'failed', 'leaseLost', 'refused'] as const)
      consumer.events.on(event, () => {});
    this.#consumers.push(consumer as unknown as Consumer);
    return consumer;
  }

  /** Returns the number of messages. */
  async #send(): Promise<number> {
    const { cluster, moves } = this.#world;
    const random = this.#random;
    const producer = cluster.producer();
    let sent = 0;
    for (let left = SENDS; left > 0; left--) {
      const group = random.pick(GROUPS);
      const messages = Array.from({ length: 1 + random.below(4) }, () => {
        const event = { id: `m${sent++}`, depth: 0 };
        if (random.chance(0.6)) return { group, value: JSON.stringify(event) };
        const cancels = random.pick(TIMER_NAMES);
        return { group, value: JSON.stringify({ ...event, cancels }), timers: { [cancels]: null } };
      });
      await producer.send(this.#topic, messages);
      if (moves && random.chance(0.15))
        await cluster.admin.routes.move(this.#topic, [group], random.below(PARTITIONS));
      await this.#world.pass(random.pick([0, 1, random.below(60)]));
      await this.#world.disturb?.(random);
    }
    await producer.close();
    return sent;
  }

  /** Waits for the subscription's `rounds`th pass over the messages, and checks all its passes. */
  async #compare(subscription: string, rounds: number): Promise<void> {
    const { subscriptions } = this.#world.cluster.admin;
    for (const [group, stored] of this.#stored) {
      const once = expectedStates(this.#seed, inOrder(stored));
      const expected = Array.from({ length: rounds }, () => once).flat();
      const emitted = entry(this.#emitted, `${subscription}/${group}`);
      const name = `seed ${this.#seed}, ${subscription}, pass ${rounds}, group ${group}`;
      await this.#until(name, () => {
        const wrong = inOrder(emitted).findIndex(({ state }, at) => state !== expected[at]);
        if (wrong < 0) return emitted.size === expected.length;
        throw new Error(
          `late is live: ${name}: ${inOrder(emitted)[wrong]?.state} in place of ${expected[wrong]}`,
        );
      });
      const state = await subscriptions.state(this.#topic, subscription, group);
      if (`${state}` !== once.at(-1)) throw new Error(`state: ${name} ends with ${state}`);
      const sequences = inOrder(emitted)
        .map(({ sequence }) => sequence)
        .slice(-once.length);
      if (new Set(sequences).size < sequences.length) throw new Error(`sequence: ${name} repeats one`);
      this.#ahead += sequences.filter((sequence, at) => sequence > (sequences[at + 1] ?? sequence)).length;
    }
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    for (let looks = 0; !holds(); looks++) {
      if (looks === LOOKS_MAX) throw new Error(`timeout: ${what}`);
      const before = this.#count(this.#emitted);
      await this.#world.pass(LOOK_MILLISECONDS);
      await this.#world.disturb?.(this.#random);
      if (this.#count(this.#emitted) > before) looks = 0;
    }
  }

  #count(groups: ReadonlyMap<string, { readonly size: number }>): number {
    return [...groups.values()].reduce((sum, { size }) => sum + size, 0);
  }
}

function eventOf({ value, timestamp }: ConsumedMessage): StoredEvent {
  return { ...(JSON.parse(`${value}`) as Event), timestamp };
}

function entry<Value>(groups: Map<string, Map<number, Value>>, group: string): Map<number, Value> {
  const known = groups.get(group) ?? new Map<number, Value>();
  groups.set(group, known);
  return known;
}

function inOrder<Value>(bySequence: ReadonlyMap<number, Value>): Value[] {
  return [...bySequence].sort(([a], [b]) => a - b).map(([, value]) => value);
}
