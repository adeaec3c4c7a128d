import { TASK_BYTES_MAX } from '@seriatim/protocol';
import { Fifo } from '../runtime/fifo.ts';
import type { DeliveredMessage, DeliveredRun, Delivery } from './delivery.ts';
import type { Lease } from './lease.ts';

/** At most what a remote worker's task adds to a message, and to a group apart from its name. */
const MESSAGE_FIELDS_BYTES = 32;
const GROUP_FIELDS_BYTES = 80;
const CHARACTER_BYTES_MAX = 3;

/** A group with its waiting runs. Those of a new lease wait behind those of an ended one. */
export interface QueuedGroup {
  readonly key: string;
  readonly runs: DeliveredRun[];
}

/** The messages of each group lie together, in order. Its groups are in no other batch. */
export interface Batch {
  readonly messages: DeliveredMessage[];
  readonly groups: QueuedGroup[];
  bytes: number;
}

/**
 * Forms batches from the messages that have arrived. Groups take turns. Messages that have failed,
 * were postponed or are suspects form every second batch, so that they do not spoil the others again.
 */
export class BatchQueue {
  readonly #size: number;
  /** The groups that wait in a queue, or are in a batch. */
  readonly #groups = new Map<string, QueuedGroup>();
  readonly #fresh = new Fifo<QueuedGroup>();
  readonly #retries = new Fifo<QueuedGroup>();
  #retriesAreNext = false;

  constructor(size: number) {
    this.#size = size;
  }

  add(delivery: Delivery): void {
    for (const run of delivery.runs) {
      const { key } = run.lease;
      const known = this.#groups.get(key);
      if (known !== undefined) {
        known.runs.push(run);
        continue;
      }
      const group = { key, runs: [run] };
      this.#groups.set(key, group);
      this.#queueOf(run).push(group);
    }
  }

  /** Null if no message waits. `now`: monotonic milliseconds. */
  take(now: number): Batch | null {
    while (this.#fresh.length + this.#retries.length > 0) {
      const queue = this.#retriesAreNext ? this.#retries : this.#fresh;
      this.#retriesAreNext = !this.#retriesAreNext;
      const batch: Batch = { messages: [], groups: [], bytes: 0 };
      for (let hasRoom = true; hasRoom && queue.length > 0; ) {
        const group = queue.shift() as QueuedGroup;
        const before = batch.messages.length;
        hasRoom = this.#fill(batch, group.runs, queue, now);
        if (batch.messages.length > before) batch.groups.push(group);
        else this.#requeue(group);
      }
      if (batch.messages.length > 0) return batch;
    }
    return null;
  }

  /** The groups of the batch may be in another one. */
  end({ groups }: Batch): void {
    for (const group of groups) this.#requeue(group);
  }

  #queueOf(run: DeliveredRun): Fifo<QueuedGroup> {
    return run.isRetryNext ? this.#retries : this.#fresh;
  }

  #requeue(group: QueuedGroup): void {
    const [run] = group.runs;
    if (run === undefined) this.#groups.delete(group.key);
    else this.#queueOf(run).push(group);
  }

  /** Moves the messages of one lease that belong to `queue`. Returns false if the batch is full. */
  #fill(batch: Batch, runs: DeliveredRun[], queue: Fifo<QueuedGroup>, now: number): boolean {
    const { messages } = batch;
    let lease: Lease | null = null;
    for (let run = runs[0]; run !== undefined; run = runs[0]) {
      if (run.left === 0) {
        // If messages were dropped, this returns their credit.
        runs.shift()?.take(now);
        continue;
      }
      if (messages.length === this.#size) return false;
      if ((lease ?? run.lease) !== run.lease || this.#queueOf(run) !== queue) break;
      const groupBytes =
        lease === null ? GROUP_FIELDS_BYTES + CHARACTER_BYTES_MAX * run.lease.group.length : 0;
      const bytes = batch.bytes + groupBytes + MESSAGE_FIELDS_BYTES + run.nextBytes;
      if (bytes > TASK_BYTES_MAX && messages.length > 0) return false;
      const message = run.take(now);
      if (message === null) continue;
      messages.push(message);
      batch.bytes = bytes;
      lease = run.lease;
    }
    return messages.length < this.#size;
  }
}
