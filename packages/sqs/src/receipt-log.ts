import { randomBytes } from 'node:crypto';
import type { Cluster, OrderedProducer, StoredMessage } from '@seriatim/client';
import {
  LAG_MILLISECONDS_MAX,
  RECEIPT_MILLISECONDS,
  type ReceiptRecord,
  ReceiptTable,
} from './receipt-table.ts';
import type { GroupReceipts } from './receipts.ts';
import { hasCode, SqsError } from './sqs-error.ts';

/** Its groups are the ids of the queues' topics, so a new queue inherits nothing. */
const TOPIC = 'sqs-receipts';
const APPEND_MILLISECONDS_MAX = 30_000;
const RECORD_ROWS_MAX = 64;
const REWRITTEN_ROWS_MAX = 8;
/**
 * Endpoints that write to one group pause at random, or they could void each other for ever. A
 * write counts only if the others pause for its whole round trip, so pauses count in round trips.
 */
const PAUSE_TRIPS_MAX = 3;
/** A round trip that spans an outage says nothing about the next one. */
const PAUSE_MILLISECONDS_MAX = 5_000;
const PAUSE_LOOK_MILLISECONDS = 5;

interface Change {
  readonly key: string;
  /** Changes the row. The returned function answers the caller. */
  readonly run: (row: GroupReceipts) => () => void;
  readonly reject: (error: unknown) => void;
}

/** Shares the {@link ReceiptTable} of one queue between endpoints, through a topic. */
export class ReceiptLog {
  /** `local`: the token may not use the topic, so only this process knows the receipts. */
  phase: 'opening' | 'shared' | 'local' | 'closed' = 'opening';
  readonly id: string = randomId();
  readonly table: ReceiptTable;
  /** Called with each group whose row has changed. */
  onChange: (key: string) => void = () => {};
  readonly #cluster: Cluster;
  readonly #group: string;
  readonly #stop = new AbortController();
  /** At most a few for each request and for each held group. */
  readonly #changes = new Set<Change>();
  #producer: OrderedProducer | null = null;
  #awaited: { readonly id: string; readonly resolve: (accepted: string[]) => void } | null = null;
  #writing: Promise<void> | null = null;

  constructor(cluster: Cluster, topicId: number, rowsMax: number) {
    this.#cluster = cluster;
    this.#group = String(topicId);
    this.table = new ReceiptTable(rowsMax);
  }

  /** Names the table in receipt handles. */
  get scope(): string {
    return this.phase === 'local' ? this.id : this.#group;
  }

  /** Reads the table, and follows the log from then on. */
  async open(): Promise<void> {
    try {
      const topic = { name: TOPIC, partitions: 1, retention: `${RECEIPT_MILLISECONDS}ms` };
      const { topics } = this.#cluster.admin;
      await topics.get(TOPIC).catch((error: unknown) => {
        if (!hasCode(error, 'UNKNOWN_TOPIC')) throw error;
        return topics.create(topic);
      });
      const records = await this.#records(false);
      this.#producer = this.#cluster.producer();
      this.#follow(records).catch((error: unknown) => this.#stop.signal.aborted || this.close(error));
      await this.#append([]);
      this.#stop.signal.throwIfAborted();
      this.phase = 'shared';
    } catch (error) {
      this.close(error);
      if (!hasCode(error, 'PERMISSION_DENIED')) throw this.#stop.signal.reason;
      this.phase = 'local';
    }
  }

  /** Reads the table once, in place of {@link open}. It writes nothing. */
  async read(): Promise<void> {
    try {
      await this.#follow(await this.#records(true));
    } catch (error) {
      if (!hasCode(error, 'PERMISSION_DENIED', 'UNKNOWN_TOPIC')) throw error;
    }
  }

  /**
   * Lets `edit` change a copy of a group's row, and gives its result when the row is durable. If
   * another endpoint was faster, `edit` runs again. It may throw before it changes anything.
   */
  change<T>(key: string, edit: (row: GroupReceipts) => T): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.phase === 'closed') throw this.#stop.signal.reason;
      const run = (row: GroupReceipts): (() => void) => {
        try {
          const result = edit(row);
          return () => resolve(result);
        } catch (error) {
          return () => reject(error);
        }
      };
      this.#changes.add({ key, run, reject });
      this.#writing ??= this.#write().catch((error: unknown) => this.close(error));
    });
  }

  /** Resolves when the table has all earlier changes of all endpoints. */
  sync(): Promise<void> {
    return this.change(this.id, () => {});
  }

  /** Fails the changes that are on their way. They may be stored. */
  close(cause: unknown = 'the queue was closed'): void {
    this.phase = 'closed';
    this.#stop.abort(new SqsError('ServiceUnavailable', `${TOPIC}: ${cause} (outcome: unknown)`));
    this.#producer?.abort();
    this.#awaited?.resolve([]);
    for (const { reject } of this.#changes) reject(this.#stop.signal.reason);
    this.#changes.clear();
  }

  /** Writes one record at a time, with the changes that have gathered meanwhile. */
  async #write(): Promise<void> {
    const { clock } = this.#cluster;
    // When each group whose last row was void may be written again. Other groups don't wait.
    const retryAt = new Map<string, number>();
    while (this.#changes.size > 0) {
      await new Promise<void>((resolve) => clock.soon(resolve));
      const start = clock.now();
      const due = [...this.#changes].filter(({ key }) => (retryAt.get(key) ?? start) <= start);
      if (due.length === 0) {
        await this.#cluster.sleep(PAUSE_LOOK_MILLISECONDS);
        continue;
      }
      const copy = (key: string): GroupReceipts => structuredClone(this.table.get(key));
      const rewritten = this.table.keysToRewrite.splice(0, REWRITTEN_ROWS_MAX);
      const rows = new Map(rewritten.map((key) => [key, copy(key)]));
      const answers = new Map<Change, () => void>();
      for (const change of due) {
        if (rows.size === RECORD_ROWS_MAX && !rows.has(change.key)) break;
        const row = rows.get(change.key) ?? copy(change.key);
        rows.set(change.key, row);
        answers.set(change, change.run(row));
      }
      const accepted = await this.#append([...rows]);
      const done = [...answers].filter(
        ([change]) => accepted.includes(change.key) && this.#changes.delete(change),
      );
      for (const [, answer] of done) answer();
      const now = clock.now();
      const pauseMax = Math.min(PAUSE_TRIPS_MAX * (now - start), PAUSE_MILLISECONDS_MAX);
      for (const key of rows.keys()) {
        if (accepted.includes(key)) retryAt.delete(key);
        // The first conflict is usually the only one, so it has no pause.
        else if (!retryAt.has(key)) retryAt.set(key, now);
        else retryAt.set(key, now + clock.random() * pauseMax);
      }
    }
    this.#writing = null;
  }

  async #append(rows: ReceiptRecord['rows']): Promise<string[]> {
    const { seen, neededFrom } = this.table;
    const record = { id: randomId(), seen, floor: neededFrom, rows };
    if (this.phase === 'local')
      return this.#apply(record, { offset: seen.offset + 1, timestamp: Date.now() });
    const applied = new Promise<string[]>((resolve) => {
      this.#awaited = { id: record.id, resolve };
    });
    const cancel = this.#cluster.clock.schedule(APPEND_MILLISECONDS_MAX, () => this.close('timed out'));
    const sent = this.#producer?.send(TOPIC, { group: this.#group, value: JSON.stringify(record) });
    const [accepted] = await Promise.all([applied, sent]).finally(cancel);
    return accepted;
  }

  #apply(record: ReceiptRecord, position: ReceiptRecord['seen']): string[] {
    const accepted = this.table.apply(record, position);
    for (const key of accepted) this.onChange(key);
    if (record.id === this.#awaited?.id) this.#awaited.resolve(accepted);
    return accepted;
  }

  async #follow(records: AsyncIterable<StoredMessage>): Promise<void> {
    for await (const message of records) this.#apply(JSON.parse(message.value.toString()), message);
  }

  /** Reads the needed records. It looks back further for one that says where they begin. */
  async #records(untilEnd: boolean): Promise<AsyncIterable<StoredMessage>> {
    for (let back = 2_000; back < 8 * RECEIPT_MILLISECONDS && this.table.neededFrom === 0; back *= 8) {
      for await (const { value } of await this.#since(Date.now() - back, true)) {
        this.table.neededFrom = JSON.parse(value.toString()).floor;
      }
    }
    return this.#since(Math.max(0, this.table.neededFrom - LAG_MILLISECONDS_MAX), untilEnd);
  }

  async #since(timeMs: number, untilEnd: boolean): Promise<AsyncIterable<StoredMessage>> {
    const source = { topic: TOPIC, partition: 0 };
    const from = await findOffset(this.#cluster, { ...source, timeMs });
    return this.#cluster
      .reader()
      .read({ ...source, group: this.#group, from, untilEnd, signal: this.#stop.signal });
  }
}

/** The offset of a partition's first message from a time on. */
export async function findOffset(
  cluster: Cluster,
  request: { readonly topic: string; readonly partition: number; readonly timeMs: number },
): Promise<number> {
  const found = await cluster.retrying('FindOffset', {}, ({ connection, timeoutMilliseconds }) =>
    connection.call('FindOffset', request, timeoutMilliseconds),
  );
  return found.offset;
}

/** 96 random bits as text. */
export const randomId = (): string => randomBytes(12).toString('base64url');
