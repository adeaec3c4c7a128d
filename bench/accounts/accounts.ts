import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { OrderedProducer } from '@seriatim/client';
import { nameOf, SUBSCRIPTION } from '../../test/long/ledger/steps/account.ts';
import type { ProcessCluster } from '../../test/support/process-cluster.ts';
import { bulkSend, secondsSince } from '../support/bulk-send.ts';
import { AccountWorker, numberOf, TOPIC } from './account-worker.ts';

const SHORT_TTL = { groupTtl: '2s', cleanupInterval: '2s' };
export const TIMEOUT_MILLISECONDS = 300_000;
export const VALUE = Buffer.from('deposit');
/** The producer waits while this many of its messages are not handled. */
const BACKLOG_MAX = 50_000;
/** A wait fails after this long without progress. */
const PATIENCE_SECONDS = 120;
const POLL_MILLISECONDS = 100;
const PROBLEMS_MAX = 20;

export interface Shape {
  readonly count: number;
  readonly partitions: number;
  readonly hasSteps: boolean;
}

/** A topic of accounts with its producer and its worker. It checks each sequence and each state. */
export class Accounts {
  readonly nodes: ProcessCluster;
  readonly shape: Shape;
  /** The first wrong results. */
  readonly problems: string[] = [];
  /** Undefined without steps, and while it is stopped. */
  worker: AccountWorker | undefined;
  /** The last sequence of each account. */
  readonly #sequences: Uint16Array;
  readonly #producer: OrderedProducer;
  /** What the topic must have. */
  #stored = { groups: 0, messages: 0 };
  /** The messages that the present worker must get. */
  #expected = 0;

  constructor(nodes: ProcessCluster, shape: Shape) {
    this.nodes = nodes;
    this.shape = shape;
    this.#sequences = new Uint16Array(shape.count);
    this.#producer = nodes.cluster.producer({ timeout: TIMEOUT_MILLISECONDS });
  }

  async create(): Promise<void> {
    await this.createTopic(TOPIC);
    await this.#begin();
  }

  /** Creates a topic with the same partitions and the same subscription. */
  async createTopic(name: string): Promise<void> {
    const { topics, subscriptions } = this.nodes.admin;
    await topics.create({ name, partitions: this.shape.partitions });
    if (this.shape.hasSteps) await subscriptions.create({ topic: name, name: SUBSCRIPTION, steps: true });
  }

  /** Continues after an earlier run, also a killed one. The log from `ends` on has its sends. */
  async reopen(ends: readonly number[]): Promise<void> {
    await this.#begin();
    await this.#settled();
    while ((await this.pendingTimers()) > 0) await sleep(1_000);
    await this.#settled();
    this.#sequences.fill(1);
    this.#stored = { groups: this.shape.count, messages: this.shape.count };
    const reader = this.nodes.cluster.reader();
    for (const [partition, from] of ends.entries()) {
      for await (const batch of reader.readBatches({ topic: TOPIC, partition, from, untilEnd: true })) {
        for (const { group, sequence } of batch) this.noteStored(numberOf(group), sequence);
      }
    }
    this.#expected = this.worker?.handled ?? 0;
    await this.rest();
  }

  report(problem: string): void {
    if (this.problems.length >= PROBLEMS_MAX) return;
    this.problems.push(problem);
    console.error(problem);
  }

  /** Checks the sequence of a stored message. A group that is no account has the number -1. */
  noteStored(number: number, sequence: number): void {
    const next = (this.#sequences[number] ?? 0) + 1;
    if (sequence !== next) this.report(`${nameOf(number)} got sequence ${sequence} instead of ${next}`);
    if (number >= 0) this.#sequences[number] = sequence;
    if (next === 1) this.#stored.groups++;
    this.#stored.messages++;
    this.#expected++;
  }

  /** Sends `count` messages, and waits until their steps are committed. Throws at a refusal. */
  async send(
    count: number,
    accountOf: (at: number) => number,
    textOf?: (at: number) => string,
  ): Promise<void> {
    await bulkSend(this.#producer, {
      topic: TOPIC,
      from: 0,
      to: count,
      messageOf: (at) => ({ group: nameOf(accountOf(at)), value: textOf?.(at) ?? VALUE }),
      pace: () => this.#backlogAtMost(BACKLOG_MAX),
      onReceipt: (at, { sequence }) => this.noteStored(accountOf(at), sequence),
    });
    await this.#backlogAtMost(0);
    await this.worker?.consumer.flush();
  }

  /** Milliseconds from a send until its step is committed; without steps, until its receipt. */
  async timeOne(number: number): Promise<number> {
    const { worker } = this;
    const group = nameOf(number);
    const handled = new Promise<void>((resolve, reject) => {
      if (worker === undefined) return resolve();
      const timer = setTimeout(() => reject(new Error(`${group} got no step`)), TIMEOUT_MILLISECONDS).unref();
      worker.onMessage = (message) => {
        if (message.group !== group) return;
        clearTimeout(timer);
        resolve();
      };
    });
    // The consumer has the handler's acknowledgement in the next turn.
    const committed = handled.then(() => nextTurn()).then(() => worker?.consumer.flush());
    const start = performance.now();
    const [{ sequence }] = await Promise.all([
      this.#producer.send(TOPIC, { group, value: VALUE }),
      committed,
    ]);
    const milliseconds = performance.now() - start;
    this.noteStored(number, sequence);
    return milliseconds;
  }

  /** Waits until all groups sleep, and reports it if some do not. Returns how many sleep. */
  async rest(): Promise<number> {
    await this.#settled();
    let sleeping = 0;
    await this.waitFor('groups that are awake', async () => {
      const counts = await this.groupsOf(TOPIC);
      sleeping = counts.sleeping;
      return Math.max(counts.awake, Math.abs(this.#stored.groups - sleeping));
    }).catch((error: unknown) => this.report(`${error}; ${sleeping} of ${this.#stored.groups} sleep`));
    return sleeping;
  }

  async groupsOf(topic: string): Promise<{ awake: number; sleeping: number }> {
    const { partitions } = await this.nodes.admin.topics.get(topic);
    return {
      awake: partitions.reduce((sum, { groups }) => sum + groups, 0),
      sleeping: partitions.reduce((sum, { sleepingGroups }) => sum + sleepingGroups, 0),
    };
  }

  async pendingTimers(): Promise<number> {
    return (await this.nodes.admin.timers.list(TOPIC, { limit: 1 })).total;
  }

  /** The next offset of each partition. */
  async ends(): Promise<number[]> {
    const { partitions } = await this.nodes.admin.topics.get(TOPIC);
    if (partitions.some(({ silent }) => silent)) throw new Error('a partition does not answer');
    return partitions.map(({ highWatermark }) => highWatermark);
  }

  /** A timer that has fired twice shows here, because its handler gets it only once. */
  async checkStored(): Promise<void> {
    const messages = await this.nodes.storedMessages(TOPIC);
    if (messages !== this.#stored.messages)
      this.report(`the topic has ${messages} messages instead of ${this.#stored.messages}`);
  }

  /** Waits until nothing is `left`. Throws if that number stays the same for too long. */
  async waitFor(
    what: string,
    left: () => number | Promise<number>,
    pause = POLL_MILLISECONDS,
  ): Promise<void> {
    let [last, changed] = [0, performance.now()];
    for (let now = await left(); now > 0; now = await left()) {
      if (this.nodes.unexpectedEnds.length > 0) throw new Error('a node has ended by itself');
      if (now !== last) [last, changed] = [now, performance.now()];
      if (secondsSince(changed) > PATIENCE_SECONDS) throw new Error(`no progress with ${now} ${what}`);
      await sleep(pause);
    }
  }

  async stopWorker(): Promise<void> {
    await this.worker?.consumer.close();
    this.worker = undefined;
  }

  close(): void {
    this.worker?.consumer.abort();
  }

  async #begin(): Promise<void> {
    await this.nodes.admin.topics.alter(TOPIC, SHORT_TTL);
    if (!this.shape.hasSteps) return;
    this.worker = new AccountWorker(this.nodes.cluster, this.shape.count, (problem) => this.report(problem));
  }

  async #backlogAtMost(messages: number): Promise<void> {
    const { worker } = this;
    if (worker === undefined) return;
    await this.waitFor('messages that are not handled', () => this.#expected - worker.handled - messages, 10);
  }

  /** Waits until all steps are committed, and their timers are stored. */
  async #settled(): Promise<void> {
    if (this.worker === undefined) return;
    await this.waitFor('unsettled messages', async () => {
      const { partitions } = await this.nodes.admin.subscriptions.get(TOPIC, SUBSCRIPTION, { topGroups: 0 });
      return partitions.reduce(
        (sum, { code, unsettled, unsent }) => sum + (code ? 1 : unsettled + unsent),
        0,
      );
    });
  }
}
