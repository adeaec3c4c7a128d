/**
 * Checks the order in which the messages of a load come back. A message is identified by its group
 * and its place in the group, both from 0.
 */
import type { Reader } from '@seriatim/client';
import type { Progress } from '../output/terminal.ts';
import type { Load } from './bench-load.ts';

/** The results of reading back. */
export interface ReadResult {
  readonly messages: number;
  readonly seconds: number;
  /** Number of messages that are out of order, missing or stored twice. */
  readonly orderViolations: number;
}

/**
 * Reads a topic's partitions from `starts` to their ends, and checks that every group of the load
 * is complete and in order.
 */
export async function readBack(
  reader: Reader,
  load: Load,
  starts: readonly number[],
  complete: boolean,
  progress: Progress,
): Promise<ReadResult> {
  const { shape, counts } = load;
  const order = new StoredOrder(shape.groups, complete);
  let messages = 0;
  const started = performance.now();
  const readPartition = async (partition: number, from: number): Promise<void> => {
    for await (const batch of reader.readBatches({ topic: shape.topic, partition, from, untilEnd: true })) {
      for (const { value, sequence } of batch) {
        if (!load.owns(value)) continue;
        order.take(value.readUInt32LE(4), value.readUInt32LE(8), sequence);
        messages++;
      }
      progress.bar(messages, shape.messages + shape.groups, 'messages read back');
    }
  };
  await Promise.all(starts.map((from, partition) => readPartition(partition, from)));
  const seconds = (performance.now() - started) / 1000;
  return { messages, seconds, orderViolations: order.violations(counts) };
}

/**
 * Checks that stored groups are in order and, after a complete load, that no message is missing.
 */
export class StoredOrder {
  readonly #next: Uint32Array;
  readonly #sequences: Float64Array;
  readonly #complete: boolean;
  #violations = 0;

  /** `complete` means that everything was stored, so that no place may be missing. */
  constructor(groups: number, complete: boolean) {
    this.#next = new Uint32Array(groups);
    this.#sequences = new Float64Array(groups);
    this.#complete = complete;
  }

  take(group: number, place: number, sequence: number): void {
    const next = this.#next[group] as number;
    const before = this.#sequences[group] as number;
    const inPlace = this.#complete ? place === next : place >= next;
    if (!inPlace || (before > 0 && sequence !== before + 1)) this.#violations++;
    this.#next[group] = Math.max(next, place + 1);
    this.#sequences[group] = sequence;
  }

  /**
   * Number of messages that are out of order or stored twice. After a complete load it includes
   * missing messages; `counts` has the expected number for each group.
   */
  violations(counts: Uint32Array): number {
    if (!this.#complete) return this.#violations;
    return counts.reduce(
      (sum, count, group) => sum + Math.max(0, count - (this.#next[group] as number)),
      this.#violations,
    );
  }
}

/** A message that a consumer received. */
export interface DeliveredMessage {
  readonly group: number;
  readonly place: number;
  readonly sequence: number;
  readonly attempt: number;
}

/** Messages that were not delivered. */
export interface MissingMessages {
  readonly group: number;
  /** Place of the first of them. */
  readonly from: number;
  readonly messages: number;
}

/**
 * Checks the order of messages that are delivered to the only consumer of a subscription. Delivery
 * is at least once, so a group may go back to messages that were not acknowledged. That is correct
 * only after a lost lease or with an attempt above 1, and the group must then continue without a
 * gap.
 */
export class DeliveredOrder {
  /** For each group, the place after the last message, and the place after the highest one. */
  readonly #next: Uint32Array;
  readonly #highest: Uint32Array;
  readonly #sequences: Float64Array;
  readonly #lost = new Set<number>();
  #messages = 0;
  #repeats = 0;
  #violations = 0;

  /**
   * `from` has the place of each group's first message. `sequences` has the sequence of the message
   * before it, or 0.
   */
  constructor(from: Uint32Array, sequences: Float64Array = new Float64Array(from.length)) {
    this.#next = from.slice();
    this.#highest = from.slice();
    this.#sequences = sequences.slice();
  }

  /** Number of different messages. */
  get messages(): number {
    return this.#messages;
  }

  /** Number of correct repeated deliveries. */
  get repeats(): number {
    return this.#repeats;
  }

  /** How often a group skipped messages, or went back without a reason. */
  get violations(): number {
    return this.#violations;
  }

  /** Notes a lost lease. The group's messages without an acknowledgement may come again. */
  lost(group: number): void {
    this.#lost.add(group);
  }

  /** Checks a message. Returns true if it is new. */
  take({ group, place, sequence, attempt }: DeliveredMessage): boolean {
    const next = this.#next[group] as number;
    const before = this.#sequences[group] as number;
    // If a message could not be stored, its place is skipped, but the sequences have no gap.
    const skips = place > next && (before === 0 || sequence !== before + 1);
    const returns = place < next && attempt === 1 && !this.#lost.has(group);
    if (skips || returns) this.#violations++;
    this.#lost.delete(group);
    this.#next[group] = place + 1;
    this.#sequences[group] = sequence;
    if (place < (this.#highest[group] as number)) {
      if (!returns) this.#repeats++;
      return false;
    }
    this.#highest[group] = place + 1;
    this.#messages++;
    return true;
  }

  /**
   * Gives the groups whose last messages are missing. `counts` has the expected number for each
   * group.
   */
  missing(counts: Uint32Array): readonly MissingMessages[] {
    return Array.from(counts, (count, group) => {
      const from = this.#highest[group] as number;
      return { group, from, messages: count - from };
    }).filter(({ messages }) => messages > 0);
  }
}
