import { EventEmitter, once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import type { Cluster, ConsumedMessage, Consumer } from '@seriatim/client';
import type { Progress } from '../output/terminal.ts';
import { DeliveredOrder } from './bench-check.ts';
import type { Load } from './bench-load.ts';

/** The client library of the build that is measured. */
export type ClientLibrary = typeof import('@seriatim/client');

/** How the messages are taken: in batches, or one at a time. */
export type ConsumeHow = 'batches' | 'run';

/** What to consume, and how. */
export interface ConsumeCheckOptions {
  readonly client: ClientLibrary;
  readonly cluster: Cluster;
  readonly load: Load;
  readonly how: ConsumeHow;
  /** `earliest` consumes the messages that are stored; `latest` those that come. */
  readonly start: 'earliest' | 'latest';
  /** The check gives up after this time without a new message. */
  readonly stallMilliseconds: number;
  /** Timeout of each call. Default: the client's. */
  readonly timeout?: number | undefined;
  readonly progress: Progress;
}

/** What consuming showed. */
export interface ConsumeResult {
  /**
   * Number of messages that came again because their acknowledgement was lost. These are no
   * violations.
   */
  readonly repeats: number;
  /** Messages out of their group's order. */
  readonly orderViolations: number;
  /** Messages that never came. */
  readonly missing: number;
  /** Describes the missing messages, or is empty. */
  readonly stall: string;
}

const LOOK_MILLISECONDS = 100;
/** Number of handlers that run at the same time. */
const CONCURRENCY = 256;
const BATCH_MESSAGES = 10_000;
/** Maximum number of groups that are named if messages are missing. */
const MISSING_GROUPS_SHOWN = 5;

/** Consumes a load through a new subscription. Its only consumer acknowledges everything. */
export class ConsumeCheck {
  /** Name of the subscription, which only this run uses. */
  readonly subscription: string;
  readonly #options: ConsumeCheckOptions;
  readonly #admin: Cluster['admin'];
  readonly #consumer: Consumer;
  readonly #order: DeliveredOrder;
  readonly #latencies: number[] = [];
  /** The number of messages at which the current round ends. */
  #roundEnd = Number.POSITIVE_INFINITY;
  /** Emits `end` when a round ends, and `begin` when the next one begins. */
  readonly #rounds = new EventEmitter().setMaxListeners(0);
  /** Rises with each message that counts as progress. */
  #progress = 0;
  #stalled = false;
  /** High watermark of each partition after everything was stored. */
  #ends: readonly number[] = [];
  #taken: Promise<unknown> = Promise.resolve();
  #ended: Promise<void> | null = null;

  constructor(options: ConsumeCheckOptions) {
    const { cluster, load, start } = options;
    const { topic, groups } = load.shape;
    this.subscription = `bench-${load.runId.toString(36)}`;
    this.#options = options;
    this.#admin = cluster.admin;
    this.#consumer = cluster.consumer({ topic, subscription: this.subscription });
    this.#order =
      start === 'latest'
        ? new DeliveredOrder(load.counts, load.firstSequences)
        : new DeliveredOrder(new Uint32Array(groups));
    this.#consumer.events.on('connected', () => {});
    this.#consumer.events.on('leaseLost', ({ group }) => {
      const number = load.groupNumber(group);
      if (number !== undefined) this.#order.lost(number);
    });
  }

  /** Creates the subscription and begins to take messages. */
  async begin(): Promise<void> {
    const { load, start, timeout } = this.#options;
    const { topic } = load.shape;
    // A run that is killed leaves its subscription behind, and retention must not wait for that.
    const subscription = { topic, name: this.subscription, start, retainUnread: false };
    await this.#admin.subscriptions.create(subscription, { timeout });
    if (start === 'earliest') this.#roundEnd = 0;
    this.#taken = this.#options.how === 'run' ? this.#run() : this.#batches();
    // `finish` awaits this promise, but it may fail before that.
    this.#taken.catch(() => {});
  }

  /** Number of different messages so far. */
  get messages(): number {
    return this.#order.messages;
  }

  /**
   * Runs a round: consumes until `messages` messages were taken since the start, or no message came
   * for too long. They must be stored already. Returns the milliseconds from the planned send time
   * to the delivery of each message, if the load has a fixed rate.
   */
  async takeUpTo(messages: number): Promise<Float64Array> {
    const { load, timeout, stallMilliseconds } = this.#options;
    const { partitions } = await this.#admin.topics.get(load.shape.topic, { timeout });
    this.#ends = partitions.map(({ highWatermark }) => highWatermark);
    if (this.#order.messages < messages && !this.#stalled) {
      const watch = this.#watch();
      this.#beginRound(messages);
      await Promise.race([once(this.#rounds, 'end'), this.#taken]).finally(() => clearInterval(watch));
      // The nodes store the acknowledgements and use the new credit. That belongs to this round.
      if (!this.#stalled)
        await Promise.race([this.#consumer.flush(), pause(stallMilliseconds, null, { ref: false })]);
    }
    return Float64Array.from(this.#latencies.splice(0));
  }

  /** Consumes up to `messages` messages, and waits until they are settled. */
  async finish(messages: number): Promise<ConsumeResult> {
    const { stallMilliseconds, load } = this.#options;
    await this.takeUpTo(messages);
    await this.#close();
    const missing = Math.max(0, messages - this.#order.messages);
    return {
      repeats: this.#order.repeats,
      orderViolations: this.#order.violations,
      missing,
      stall: missing === 0 ? '' : stallText(stallMilliseconds, missing, messages, this.#missingGroups(load)),
    };
  }

  /** Shows the progress, and ends the round if there is none for too long. */
  #watch(): NodeJS.Timeout {
    const { stallMilliseconds, load, progress } = this.#options;
    const total = load.produced;
    let last = { progress: this.#progress, at: performance.now() };
    return setInterval(() => {
      progress.bar(this.#order.messages, total, 'messages consumed');
      if (last.progress !== this.#progress) last = { progress: this.#progress, at: performance.now() };
      this.#stalled = performance.now() - last.at >= stallMilliseconds;
      if (this.#stalled) this.#rounds.emit('end');
    }, LOOK_MILLISECONDS);
  }

  /** Closes the consumer and deletes the subscription. May be called again. */
  end(): Promise<void> {
    this.#ended ??= this.#end();
    return this.#ended;
  }

  #close(): Promise<void> {
    this.#consumer.stop();
    this.#beginRound(Number.POSITIVE_INFINITY);
    return this.#taken.then(() => this.#consumer.close());
  }

  #beginRound(end: number): void {
    this.#roundEnd = end;
    this.#rounds.emit('begin');
  }

  /** True while stored messages must wait for the next round. */
  get #paused(): boolean {
    return this.#order.messages >= this.#roundEnd && this.#options.start === 'earliest';
  }

  async #end(): Promise<void> {
    await this.#close().catch(() => {});
    const { topic } = this.#options.load.shape;
    try {
      await this.#admin.subscriptions.delete(topic, this.subscription, { timeout: 5000 });
    } catch (error) {
      // The subscription was never created.
      if (!(error instanceof this.#options.client.SeriatimError && error.code === 'UNKNOWN_SUBSCRIPTION'))
        throw error;
    }
  }

  #missingGroups(load: Load): readonly string[] {
    return this.#order
      .missing(load.counts)
      .map(
        ({ group, from, messages }) =>
          `${load.groupName(group)} (${messages}, from its message ${from + 1} on)`,
      );
  }

  #batches(): Promise<void> {
    const handle = async (batch: readonly ConsumedMessage[]): Promise<void> => {
      for (const message of batch) this.#take(message);
      if (!this.#paused) return;
      // The round's last acknowledgements belong to it.
      for (const message of batch) message.ack();
      await once(this.#rounds, 'begin');
    };
    return this.#consumer.run(handle, { batch: BATCH_MESSAGES });
  }

  #run(): Promise<void> {
    const handle = async (message: ConsumedMessage): Promise<void> => {
      this.#take(message);
      if (this.#paused) await once(this.#rounds, 'begin');
    };
    return this.#consumer.run(handle, { concurrency: CONCURRENCY });
  }

  #take(message: ConsumedMessage): void {
    // A repeated message is no progress, because it may repeat forever. Other producers' messages
    // are progress as long as messages of this load may follow.
    const isOwn = this.#options.load.owns(message.value);
    const isProgress = isOwn ? this.#takeOwn(message) : message.offset < (this.#ends[message.partition] ?? 0);
    if (isProgress) this.#progress++;
    if (this.#order.messages === this.#roundEnd) this.#rounds.emit('end');
  }

  /** Checks a message of this load. Returns true if it is new. */
  #takeOwn({ value, sequence, attempt }: ConsumedMessage): boolean {
    const { load } = this.#options;
    const delivered = { group: value.readUInt32LE(4), place: value.readUInt32LE(8), sequence, attempt };
    if (!this.#order.take(delivered)) return false;
    const at = load.takeIntended(value);
    if (at !== undefined) this.#latencies.push(performance.now() - at);
    return true;
  }
}

function stallText(
  milliseconds: number,
  missing: number,
  messages: number,
  groups: readonly string[],
): string {
  const shown = groups.slice(0, MISSING_GROUPS_SHOWN).join(', ');
  const more =
    groups.length > MISSING_GROUPS_SHOWN ? `, and ${groups.length - MISSING_GROUPS_SHOWN} more` : '';
  const where = groups.length === 0 ? '' : `: of ${shown}${more}`;
  return `no message came for ${milliseconds} ms, ${missing} of ${messages} are missing${where}`;
}
