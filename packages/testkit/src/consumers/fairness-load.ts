import type { Cluster, ConsumedMessage, Consumer } from '@seriatim/client';
import { OrderedProducer } from '@seriatim/client';

/** A producer sends about this many bytes of a backlog at a time. */
const SEND_BYTES = 1024 * 1024;

/** Groups that have a backlog when the consumers start. */
export interface Backlog {
  readonly groups: number;
  /** Of each group. */
  readonly messages: number;
  readonly bytes: number;
  /** How long the handler takes for a message. */
  readonly milliseconds: number;
  /** The handler takes no time for this many first messages of each group. */
  readonly fastMessages: number;
}

/** A short way to write a {@link Backlog}. */
export function backlog(
  groups: number,
  messages: number,
  bytes: number,
  milliseconds: number,
  fastMessages = 0,
): Backlog {
  return { groups, messages, bytes, milliseconds, fastMessages };
}

/** Backlogs, and the consumers that work on them. */
export interface Mix {
  readonly backlogs: readonly Backlog[];
  /** Of each consumer; 0: a loop over messages. */
  readonly handlers: number;
  /** Default: 1. */
  readonly consumers?: number;
  /** How long to measure. 0: until the backlogs are handled, and without quiet groups. */
  readonly milliseconds: number;
  /** Mean time between two quiet groups. Each has one message, and its handler takes no time. */
  readonly quietEveryMilliseconds?: number;
}

/** Where a mix runs: against real nodes, or in virtual time. */
export interface FairnessWorld {
  readonly topic: string;
  readonly subscription: string;
  readonly connect: () => Cluster;
  readonly now: () => number;
  readonly sleep: (milliseconds: number) => Promise<void>;
  /** From 0 to 1. */
  readonly random: () => number;
}

/** What was measured. */
export interface FairnessReport {
  /** Milliseconds from the receipt of each quiet message to its handler, ascending. */
  readonly quietWaits: readonly number[];
  /** Part of the time in which the handlers worked, from 0 to 1. */
  readonly busyPart: number;
  /** For each backlog, the fewest messages that the handlers began of one of its groups. */
  readonly fewestBegun: readonly number[];
  /** For each message of the backlogs, oldest first, its place among the handler calls. */
  readonly places: readonly number[];
  /** Handler calls for a message that was not the next one of its group. */
  readonly outOfOrder: number;
}

/** Stores the backlogs of a mix, consumes them, and sends quiet groups meanwhile. */
export class FairnessLoad {
  readonly #world: FairnessWorld;
  readonly #mix: Mix;
  readonly #begun = new Map<string, number>();
  readonly #quiet = new Map<string, { stored: number; begun: number | null }>();
  readonly #places: number[] = [];
  #calls = 0;
  #outOfOrder = 0;
  #busyMilliseconds = 0;
  #from = Number.POSITIVE_INFINITY;
  #to = Number.POSITIVE_INFINITY;

  constructor(world: FairnessWorld, mix: Mix) {
    this.#world = world;
    this.#mix = mix;
  }

  async run(): Promise<FairnessReport> {
    const { connect, now, sleep } = this.#world;
    const { backlogs, handlers, consumers: count = 1, milliseconds } = this.#mix;
    const producer = new OrderedProducer({ cluster: connect() });
    const stored = await this.#store(producer);
    const consumers = Array.from({ length: count }, () => this.#consume());
    while (this.#calls === 0) await sleep(10);
    if (milliseconds === 0) while (this.#calls < stored) await sleep(10);
    else await this.#sendQuiet(producer);
    this.#to = now();
    const fewestBegun = backlogs.map(({ groups }, at) =>
      Math.min(...Array.from({ length: groups }, (_, group) => this.#begun.get(`${at}-${group}`) ?? 0)),
    );
    await sleep(Math.max(...backlogs.map((one) => one.milliseconds)) + 500);
    const waits = [...this.#quiet.values()].map(({ stored, begun }) =>
      Math.max(0, (begun ?? now()) - stored),
    );
    for (const consumer of consumers) consumer.abort();
    await producer.close();
    return {
      quietWaits: waits.sort((a, b) => a - b),
      busyPart: this.#busyMilliseconds / ((this.#to - this.#from) * count * Math.max(1, handlers)),
      fewestBegun,
      places: this.#places,
      outOfOrder: this.#outOfOrder,
    };
  }

  /** Stores one backlog after another. The groups of a backlog take turns. */
  async #store(producer: OrderedProducer): Promise<number> {
    let age = 0;
    for (const [number, { groups, messages, bytes }] of this.#mix.backlogs.entries()) {
      const together = Math.min(1_000, Math.ceil(SEND_BYTES / bytes));
      for (let first = 0; first < groups * messages; first += together) {
        const batch = Array.from({ length: Math.min(together, groups * messages - first) }, (_, at) => {
          const value = Buffer.alloc(bytes);
          value.writeUInt32LE(age++);
          return { group: `${number}-${(first + at) % groups}`, value };
        });
        await producer.send(this.#world.topic, batch);
      }
    }
    return age;
  }

  async #sendQuiet(producer: OrderedProducer): Promise<void> {
    const { topic, now, sleep, random } = this.#world;
    const { milliseconds, quietEveryMilliseconds = 100 } = this.#mix;
    while (now() < this.#from + milliseconds) {
      await sleep(quietEveryMilliseconds * (0.5 + random()));
      const group = `quiet-${this.#quiet.size}`;
      const times = { stored: 0, begun: null };
      this.#quiet.set(group, times);
      await producer.send(topic, { group, value: 'quiet' });
      times.stored = now();
    }
  }

  #consume(): Consumer {
    const { connect, topic, subscription } = this.#world;
    const { handlers } = this.#mix;
    const consumer = connect().consumer({ topic, subscription });
    // Without a listener, it writes a line.
    consumer.events.on('connected', () => {});
    const loop = async (): Promise<void> => {
      for await (const message of consumer) {
        await this.#handle(message);
        message.ack();
      }
    };
    void (handlers === 0 ? loop() : consumer.run((one) => this.#handle(one), { concurrency: handlers }));
    return consumer;
  }

  async #handle({ group, sequence, value }: ConsumedMessage): Promise<void> {
    const { now, sleep } = this.#world;
    const quiet = this.#quiet.get(group);
    const begun = now();
    this.#from = Math.min(this.#from, begun);
    if (quiet !== undefined) {
      quiet.begun ??= begun;
      return;
    }
    if (sequence !== (this.#begun.get(group) ?? 0) + 1) this.#outOfOrder++;
    this.#begun.set(group, sequence);
    this.#places[value.readUInt32LE()] = this.#calls++;
    const { milliseconds, fastMessages } = this.#mix.backlogs[Number.parseInt(group, 10)] as Backlog;
    if (sequence <= fastMessages) return;
    await sleep(milliseconds);
    this.#busyMilliseconds += Math.max(0, Math.min(now(), this.#to) - begun);
  }
}

/** The wait that 99 % of the quiet groups did not exceed, in milliseconds. */
export function quietP99({ quietWaits }: FairnessReport): number {
  return quietWaits[Math.ceil(quietWaits.length * 0.99) - 1] ?? Number.NaN;
}

/** The most places by which a message came later than its age says. */
export function placesLate({ places }: FairnessReport): number {
  return places.reduce((most, place, age) => Math.max(most, place - age), 0);
}
