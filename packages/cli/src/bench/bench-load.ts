import { Buffer } from 'node:buffer';
import type { OrderedMessage, OrderedProducer, SendResult } from '@seriatim/client';
import type { Progress } from '../output/terminal.ts';
import { noise } from './noise.ts';

/** What to produce. */
export interface LoadShape {
  readonly topic: string;
  readonly messages: number;
  readonly size: number;
  readonly groups: number;
  /** Most messages without an acknowledgement, if there is no rate. */
  readonly window: number;
  /** Messages per second, sent at fixed times; undefined: as fast as possible. */
  readonly rate: number | undefined;
  /** True if a consumer runs at the same time, and needs the planned send time of each message. */
  readonly followed: boolean;
}

/** The results of one round. */
export interface LoadResult {
  readonly acknowledged: number;
  /** Milliseconds from the planned send time of a message to its acknowledgement. */
  readonly latencies: Float64Array;
  readonly firstFailure: Error | null;
}

const MESSAGES_PER_CALL_MAX = 1024;
/** A window has at least this many calls, if it has that many messages. */
const CALLS_PER_WINDOW = 16;
/** The window shrinks for large messages, because a producer holds at most 64 MiB. */
const WINDOW_BYTES_MAX = 48 * 1024 * 1024;
/** Bytes of one call that creates groups. */
const FIRST_CALL_BYTES_MAX = 1024 * 1024;
const NAME_PREFIX = 'group-';

/**
 * Makes and sends the messages. Group names have 16 bytes. Each value has the run, the group and
 * the place in the group.
 */
export class Load {
  readonly runId: number = (Math.random() * 0xffff_ffff) >>> 0;
  readonly shape: LoadShape;
  /** Number of messages made for each group. */
  readonly counts: Uint32Array;
  /** Sequence of each group's first message, set by {@link createGroups}. */
  readonly firstSequences: Float64Array;
  /**
   * Planned send times of messages that were not taken yet. The key is the eight bytes of
   * group and place, read as one number.
   */
  readonly #intended = new Map<number, number>();
  readonly #names: string[];
  #latencies = new Float64Array(0);
  #latencyCount = 0;
  #seed = 0x9e3779b9;
  #acknowledged = 0;
  #firstFailure: Error | null = null;

  constructor(shape: LoadShape) {
    this.shape = shape;
    this.counts = new Uint32Array(shape.groups);
    this.firstSequences = new Float64Array(shape.groups);
    this.#names = Array.from(
      { length: shape.groups },
      (_, group) => `${NAME_PREFIX}${String(group).padStart(10, '0')}`,
    );
  }

  /** True if `value` belongs to a message of this load. */
  owns(value: Buffer): boolean {
    return value.length === this.shape.size && value.readUInt32LE(0) === this.runId;
  }

  /** Number of messages made so far. */
  get produced(): number {
    return this.counts.reduce((sum, count) => sum + count, 0);
  }

  /**
   * Gives the planned send time of a message once; undefined if it was given before, or is not
   * measured.
   */
  takeIntended(value: Buffer): number | undefined {
    if (this.#intended.size === 0) return undefined;
    const key = value.readDoubleLE(4);
    const at = this.#intended.get(key);
    if (at !== undefined) this.#intended.delete(key);
    return at;
  }

  groupName(group: number): string {
    return this.#names[group] as string;
  }

  /** Gives the number of a group, or undefined if the load has no such group. */
  groupNumber(name: string): number | undefined {
    const number = Number(name.slice(NAME_PREFIX.length));
    return this.#names[number] === name ? number : undefined;
  }

  /**
   * Sends one message to each group, so that the measurement does not include the assignment of new
   * groups. Returns groups per second.
   */
  async createGroups(producer: OrderedProducer, progress: Progress): Promise<number> {
    const { groups, topic, size } = this.shape;
    const started = performance.now();
    const perCall = Math.max(1, Math.min(MESSAGES_PER_CALL_MAX, Math.floor(FIRST_CALL_BYTES_MAX / size)));
    const underWay = new Set<Promise<unknown>>();
    for (let first = 0; first < groups; first += perCall) {
      const count = Math.min(perCall, groups - first);
      const bytes = noise(count * size);
      const messages = Array.from({ length: count }, (_, index) =>
        this.#message(bytes, index, first + index),
      );
      const call = producer
        .sendOrderedMessages(topic, messages)
        .then((receipts) =>
          this.firstSequences.set(
            receipts.map(({ sequence }) => sequence),
            first,
          ),
        )
        .finally(() => underWay.delete(call));
      // The call is awaited below, but it may fail before that.
      call.catch(() => {});
      underWay.add(call);
      if (underWay.size >= 4) await Promise.race(underWay);
      progress.bar(first, groups, 'groups created');
    }
    await Promise.all(underWay);
    return (groups * 1000) / (performance.now() - started);
  }

  /** Produces the next `messages` messages and waits for their acknowledgements. */
  async run(producer: OrderedProducer, progress: Progress, messages: number): Promise<LoadResult> {
    const before = this.#acknowledged;
    this.#latencies = new Float64Array(messages);
    this.#latencyCount = 0;
    if (this.shape.rate === undefined) await this.#closedLoop(producer, progress, messages);
    else await this.#openLoop(producer, progress, messages, this.shape.rate);
    const acknowledged = this.#acknowledged - before;
    return { acknowledged, latencies: this.#latencies, firstFailure: this.#firstFailure };
  }

  async #closedLoop(producer: OrderedProducer, progress: Progress, messages: number): Promise<void> {
    const { size, topic } = this.shape;
    const window = Math.min(this.shape.window, Math.ceil(WINDOW_BYTES_MAX / size));
    const perCall = Math.min(MESSAGES_PER_CALL_MAX, Math.ceil(window / CALLS_PER_WINDOW));
    let underWay = 0;
    let wake: () => void = () => {};
    for (let sent = 0; sent < messages; ) {
      const count = Math.min(perCall, messages - sent);
      while (underWay > 0 && underWay + count > window) {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
      underWay += count;
      sent += count;
      const at = performance.now();
      void this.#settle(producer.sendSettled(topic, this.#make(count)), at, 0, count).then(() => {
        underWay -= count;
        wake();
      });
      progress.bar(this.#acknowledged, this.shape.messages, 'messages acknowledged');
    }
    while (underWay > 0) {
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    }
  }

  /**
   * Sends each message at its planned time, even if earlier ones are not settled. So a stall counts
   * for every message that it delays.
   */
  async #openLoop(
    producer: OrderedProducer,
    progress: Progress,
    messages: number,
    rate: number,
  ): Promise<void> {
    const { topic, followed } = this.shape;
    const interval = 1000 / rate;
    const started = performance.now();
    const calls: Promise<void>[] = [];
    for (let sent = 0; sent < messages; ) {
      const due = Math.min(messages, Math.floor((performance.now() - started) / interval) + 1);
      if (due > sent) {
        const intended = started + sent * interval;
        const made = this.#make(due - sent);
        if (followed) this.#noteIntended(made, intended, interval);
        const call = producer.sendSettled(topic, made);
        calls.push(this.#settle(call, intended, interval, due - sent));
        sent = due;
      }
      progress.bar(this.#acknowledged, this.shape.messages, 'messages acknowledged');
      const wait = started + sent * interval - performance.now();
      await new Promise((resolve) => setTimeout(resolve, Math.max(0, wait)));
    }
    await Promise.all(calls);
  }

  #noteIntended(messages: readonly OrderedMessage[], first: number, interval: number): void {
    messages.forEach(({ value }, index) => {
      if (Buffer.isBuffer(value)) this.#intended.set(value.readDoubleLE(4), first + index * interval);
    });
  }

  async #settle(call: Promise<SendResult>, intended: number, interval: number, count: number): Promise<void> {
    try {
      const result = await call;
      this.#acknowledged += result.stored;
      this.#firstFailure ??= result.failures[0]?.error ?? null;
    } catch (error) {
      this.#firstFailure ??= error as Error;
    }
    const now = performance.now();
    for (let index = 0; index < count; index++) {
      this.#latencies[this.#latencyCount++] = now - (intended + index * interval);
    }
  }

  #make(count: number): OrderedMessage[] {
    const { size, groups } = this.shape;
    const bytes = noise(count * size);
    const messages: OrderedMessage[] = [];
    for (let index = 0; index < count; index++) {
      // xorshift: cheap, and the same groups in every run
      this.#seed ^= this.#seed << 13;
      this.#seed ^= this.#seed >>> 17;
      this.#seed ^= this.#seed << 5;
      const group = (this.#seed >>> 0) % groups;
      messages.push(this.#message(bytes, index, group));
    }
    return messages;
  }

  #message(bytes: Buffer, index: number, group: number): OrderedMessage {
    const { size } = this.shape;
    const value = bytes.subarray(index * size, (index + 1) * size);
    const place = this.counts[group] as number;
    value.writeUInt32LE(this.runId, 0);
    value.writeUInt32LE(group, 4);
    value.writeUInt32LE(place, 8);
    this.counts[group] = place + 1;
    return { group: this.#names[group] as string, value };
  }
}
