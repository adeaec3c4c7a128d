import { setMaxListeners } from 'node:events';
import { type Cluster, SeriatimError } from '@seriatim/client';
import type { Queryable } from '../database.ts';
import type { OutboxTables } from '../outbox/outbox-tables.ts';
import { readUndecided } from '../outbox/stopped-groups.ts';
import { type Batch, type GroupKey, keyOf } from './batch.ts';
import { BatchSender } from './batch-sender.ts';
import { readPage } from './group-walk.ts';
import type { Lease } from './lease.ts';
import type { RelayReporter } from './relay-reporter.ts';

/** Beyond these limits, further rows wait in the table. */
const BUSY_ROWS_MAX = 16_384;
const BUSY_BYTES_MAX = 32 * 1024 * 1024;
/** The pause between two looks at the table is this share of the time without work. */
const POLL_SHARE = 0.05;
const POLL_MILLISECONDS_MIN = 5;
const POLL_MILLISECONDS_MAX = 50;
/**
 * After a walk, the relay waits at most this long for its sends. Meanwhile, rows gather into larger
 * batches. Many small rounds side by side would slow a busy cluster down.
 */
const GATHER_MILLISECONDS = 200;
const RENEW_MILLISECONDS = 1_000;
/** How often the relay looks at the groups that it does not try. */
const REVIEW_MILLISECONDS = 60_000;
/** How long a term waits for its last sends. The next term resolves the rest. */
const CLOSE_MILLISECONDS = 5_000;
/** A relay that can't reach the cluster, or lacks rights, for this long offers its lease. */
const CUT_OFF_MILLISECONDS = 5_000;
/** A change of leader fails a group's first attempts. That needs no report. */
const QUIET_ATTEMPTS = 3;

export interface TermPorts {
  readonly database: Queryable;
  readonly tables: OutboxTables;
  readonly cluster: Cluster;
  readonly lease: Lease;
  readonly closing: AbortSignal;
  readonly reporter: RelayReporter;
  readonly report: (error: unknown) => void;
}

/** The loop of a relay while it has the lease. Nothing in its memory outlives an error. */
export class RelayTerm {
  readonly #ports: TermPorts;
  readonly #end = new AbortController();
  readonly #sender: BatchSender;
  /** A group is here from the read of its batch until the database has the outcome. */
  readonly #busy = new Map<string, Batch>();
  #cursor: GroupKey | null = null;
  #newestPage: Promise<void> | null = null;
  #walkBeganAt = 0;
  #workedAt = performance.now();
  #renewAt = 0;
  #reviewAt = 0;
  #wake = (): void => {};

  constructor(ports: TermPorts) {
    this.#ports = ports;
    // Each request that waits listens to the signal.
    setMaxListeners(0, this.#end.signal);
    this.#sender = new BatchSender(ports.cluster, ports.lease, this.#end.signal);
  }

  /** Resolves when it has released the lease. */
  async run(): Promise<void> {
    const { closing, database, lease, reporter, tables } = this.#ports;
    try {
      while (!closing.aborted) {
        await this.#write();
        await reporter.look(database, tables, this.#cursor);
        await this.#pause(this.#hasRoom() ? await this.#read() : POLL_MILLISECONDS_MAX);
      }
      const deadline = performance.now() + CLOSE_MILLISECONDS;
      while (this.#busy.size > 0 && performance.now() < deadline) {
        await this.#pause(POLL_MILLISECONDS_MAX);
        await this.#write();
      }
    } finally {
      this.#end.abort();
    }
    await lease.release();
  }

  async #write(): Promise<void> {
    const { lease, report } = this.#ports;
    this.#end.signal.throwIfAborted();
    const outcomes = this.#sender.outcomes.splice(0);
    if (outcomes.length > 0) await lease.settle(outcomes);
    for (const { batch, failure } of outcomes) {
      this.#busy.delete(keyOf(batch));
      if (failure === undefined) this.#workedAt = performance.now();
      else if (!failure.error.retryable || batch.attempts >= QUIET_ATTEMPTS)
        report(errorOf(batch, failure.rows[0]?.id, failure.error));
    }
    const now = performance.now();
    if (now >= this.#renewAt) {
      this.#renewAt = now + RENEW_MILLISECONDS;
      await lease.renew(now - this.#sender.cutOffSince >= CUT_OFF_MILLISECONDS);
    }
    if (now >= this.#reviewAt) {
      await this.#review();
      this.#reviewAt = performance.now() + REVIEW_MILLISECONDS;
    }
  }

  async #review(): Promise<void> {
    const { database, tables, lease, report } = this.#ports;
    await lease.forgetEmptyGroups();
    for (const stopped of await readUndecided(database, tables)) {
      const error = new SeriatimError('WRITER_UNKNOWN', stopped.reason, { outcome: 'unknown' });
      report(errorOf(stopped, stopped.id, error));
    }
  }

  /** Starts to send the next page. Gives the milliseconds to pause. */
  async #read(): Promise<number> {
    const { database, tables } = this.#ports;
    if (this.#cursor === null) this.#walkBeganAt = performance.now();
    const leftOut = [...this.#busy.keys(), ...this.#sender.pausedTopics()];
    const { batches, last } = await readPage(database, tables, this.#cursor, leftOut);
    this.#cursor = last;
    for (const batch of batches) this.#busy.set(keyOf(batch), batch);
    const sent = this.#sender.send(batches).catch((error) => this.#end.abort(error));
    if (batches.length > 0) {
      this.#newestPage = sent;
      void sent.then(() => this.#newestPage === sent && this.#wake());
    }
    if (last !== null) return 0;
    if (batches.length > 0) {
      await this.#sleep(GATHER_MILLISECONDS);
      return 0;
    }
    const now = performance.now();
    // A long walk over stopped groups must not keep the database busy all the time.
    const longest = Math.max(POLL_MILLISECONDS_MAX, Math.min(now - this.#walkBeganAt, RENEW_MILLISECONDS));
    return Math.min(Math.max((now - this.#workedAt) * POLL_SHARE, POLL_MILLISECONDS_MIN), longest);
  }

  #hasRoom(): boolean {
    let rows = 0;
    let bytes = 0;
    for (const batch of this.#busy.values()) {
      rows += batch.rows.length;
      bytes += batch.bytes;
    }
    return rows < BUSY_ROWS_MAX && bytes < BUSY_BYTES_MAX;
  }

  async #pause(milliseconds: number): Promise<void> {
    if (milliseconds > 0 && this.#sender.outcomes.length === 0) await this.#sleep(milliseconds);
  }

  /** Ends early when the newest page is sent. It uses real time, also beside a test broker. */
  #sleep(milliseconds: number): Promise<void> {
    return new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, milliseconds);
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}

function errorOf(
  { topic, group }: Pick<Batch, 'topic' | 'group'>,
  id: string | undefined,
  error: SeriatimError,
): SeriatimError {
  const text = `message ${id} stops the group ${JSON.stringify(group)} of topic ${topic}: ${error.message}`;
  return new SeriatimError(error.code, text, {
    outcome: error.outcome,
    details: { id, topic, group },
    cause: error,
  });
}
