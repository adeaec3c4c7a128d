import type { Delivery } from '../../../contracts/consume.ts';
import { messageEnd } from '../../state/field-walk.ts';
import type { RunPool } from './collections/run-pool.ts';
import type { Lease } from './lease.ts';

const NO_BYTES = new Uint8Array(0);

type Draft = { -readonly [Field in keyof Delivery]: Delivery[Field] } & { readonly body: Uint8Array[] };

/**
 * Gathers runs of several groups into one delivery, within a consumer's credit. For each delivery,
 * call {@link begin}, then {@link add} for each run, and then {@link finish}.
 */
export class DeliveryBuilder {
  messagesLeft = 0;
  bytesLeft = 0;
  #taskMessages = 1;
  #draft: Draft = emptyDelivery();
  /** Bytes that are not in the body yet. Adjacent runs are joined into one part of the body. */
  #data: Uint8Array = NO_BYTES;
  #from = 0;
  #to = 0;

  begin(messagesMax: number, bytesMax: number, taskMessages = 1): void {
    this.#taskMessages = taskMessages;
    this.messagesLeft = messagesMax;
    this.bytesLeft = bytesMax;
  }

  get empty(): boolean {
    return this.#draft.messages === 0;
  }

  get runs(): number {
    return this.#draft.runLengths.length;
  }

  get full(): boolean {
    return this.messagesLeft <= 0 || this.bytesLeft <= 0;
  }

  /** How many messages the next group can get: `most` or what is left, rounded up to tasks. */
  wholeTasks(most: number): number {
    return Math.ceil(Math.min(most, this.messagesLeft) / this.#taskMessages) * this.#taskMessages;
  }

  /**
   * Returns how many messages of the run fit. It is at least one, so that a message larger than the
   * remaining credit is delivered too.
   */
  fitting(pool: RunPool, run: number, countMax: number): number {
    const count = Math.min(pool.count[run] as number, countMax, this.messagesLeft);
    const start = pool.start[run] as number;
    const end = pool.end[run] as number;
    if (count === pool.count[run] && end - start <= this.bytesLeft) return count;
    const data = pool.data[run] as Uint8Array;
    let at = start;
    for (let taken = 0; taken < count; taken++) {
      at = messageEnd(data, at, end);
      if (at - start > this.bytesLeft) return Math.max(1, taken);
    }
    return count;
  }

  add(pool: RunPool, run: number, { group, counter, suspect, suspectWeight }: Lease, attempts: number): void {
    const draft = this.#draft;
    const count = pool.count[run] as number;
    if (suspect !== 'no') {
      draft.suspectRuns.push(draft.runLengths.length);
      draft.suspectWeights.push(suspectWeight);
    }
    draft.runLengths.push(count);
    draft.runOffsets.push(pool.offset[run] as number);
    draft.runSequences.push(pool.sequence[run] as number);
    draft.runRouteEpochs.push(group.routeEpoch);
    draft.runTimestamps.push(pool.timestamp[run] as number);
    draft.runAttempts.push(attempts);
    draft.runTokenCounters.push(counter);
    const data = pool.data[run] as Uint8Array;
    const start = pool.start[run] as number;
    const end = pool.end[run] as number;
    if (data !== this.#data || start !== this.#to) {
      this.#flush();
      this.#data = data;
      this.#from = start;
    }
    this.#to = end;
    draft.messages += count;
    draft.bodyBytes += end - start;
    this.messagesLeft -= count;
    this.bytesLeft -= end - start;
  }

  /** Adds the state of the next run's group. */
  addState(stored: Uint8Array): void {
    this.#draft.stateRuns.push(this.#draft.runLengths.length);
    this.#draft.states.push(stored);
    this.bytesLeft -= stored.length;
  }

  /** Marks the run with this index as the start of a due retry, if that run was added. */
  markDue(run: number): void {
    if (run < this.runs) this.#draft.dueRuns.push(run);
  }

  /** Marks all runs that were added so far as runs of quiet groups. */
  markQuiet(): void {
    this.#draft.quietRuns = this.#draft.runLengths.length;
  }

  finish(
    fields: Pick<Delivery, 'generation' | 'tokenEpoch' | 'leaseMilliseconds' | 'timerKeeping'>,
  ): Delivery {
    this.#flush();
    const delivery = Object.assign(this.#draft, fields);
    // The delivery would keep its entries in memory until the next one.
    this.#draft = emptyDelivery();
    return delivery;
  }

  #flush(): void {
    if (this.#to > this.#from) this.#draft.body.push(this.#data.subarray(this.#from, this.#to));
    this.#data = NO_BYTES;
    this.#from = 0;
    this.#to = 0;
  }
}

function emptyDelivery(): Draft {
  return {
    runLengths: [],
    runOffsets: [],
    runSequences: [],
    runRouteEpochs: [],
    runTimestamps: [],
    runAttempts: [],
    runTokenCounters: [],
    suspectRuns: [],
    suspectWeights: [],
    quietRuns: 0,
    stateRuns: [],
    dueRuns: [],
    states: [],
    timerKeeping: 0,
    generation: 0,
    tokenEpoch: 0,
    leaseMilliseconds: 0,
    messages: 0,
    bodyBytes: 0,
    body: [],
  };
}
