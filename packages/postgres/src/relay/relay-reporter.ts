// Tests may replace the global timers and clocks with fake ones. These imports stay real.
import { performance } from 'node:perf_hooks';
import { setInterval } from 'node:timers';
import type { Cluster } from '@seriatim/client';
import { type OutboxBacklog, RefusalError, type ReportOutboxRequest } from '@seriatim/protocol';
import type { Queryable } from '../database.ts';
import type { TableNames } from '../sql/table-names.ts';
import { sampleBacklog } from './backlog-sample.ts';
import type { GroupKey } from './batch.ts';
import { identifyOutbox, type OutboxIdentity } from './outbox-identity.ts';

/** The cluster expects this interval, and this limit. */
const REPORT_MILLISECONDS = 10_000;
const TEXT_LENGTH_MAX = 256;
const CALL_MILLISECONDS = 5_000;
const CAUSES_MAX = 4;

interface ReporterPorts {
  readonly cluster: Cluster;
  /** Stands for the outbox until the database has answered. */
  readonly name: string;
  readonly closing: AbortSignal;
  /** Gets the refusal of a cluster that watches too many outboxes. */
  readonly warn: (error: unknown) => void;
}

/**
 * Tells the cluster how an outbox is doing, for its findings and its alert. The relay with the
 * lease reports what waits. Any relay reports that it can't use the database.
 */
export class RelayReporter {
  readonly #ports: ReporterPorts;
  #identity: OutboxIdentity;
  /** When the relay last came by, which it does several times a second while its database works. */
  #activeAt = performance.now();
  #lookAt = 0;
  /** The code of the last error since the last check. */
  #errorCode: string | null = null;
  /** The node that did not take the last report. */
  #avoided: string | undefined;

  constructor(ports: ReporterPorts) {
    this.#ports = ports;
    this.#identity = { name: ports.name, key: '' };
    const timer = setInterval(() => this.#checkDatabase(), REPORT_MILLISECONDS).unref();
    ports.closing.addEventListener('abort', () => clearInterval(timer));
  }

  /** Call it in each round without the lease. */
  async standBy(database: Queryable, tables: TableNames): Promise<void> {
    this.#activeAt = performance.now();
    if (this.#identity.key === '') this.#identity = await identifyOutbox(database, tables);
  }

  /** Call it in each round with the lease. It never waits for the cluster. */
  async look(database: Queryable, tables: TableNames, cursor: GroupKey | null): Promise<void> {
    this.#activeAt = performance.now();
    if (this.#activeAt < this.#lookAt) return;
    this.#lookAt = this.#activeAt + REPORT_MILLISECONDS;
    this.#identity = await identifyOutbox(database, tables);
    const { oldestMs, stops } = await sampleBacklog(database, tables, cursor);
    const fitting = stops.map((one) => ({ ...one, topic: cut(one.topic), group: cut(one.group) }));
    void this.#send({ oldestMs, stops: fitting }, '');
  }

  /** An error has ended a round. */
  failed(error: unknown): void {
    this.#errorCode = codeOf(error);
  }

  /** It has a timer of its own, because a statement can wait for a lock without end. */
  #checkDatabase(): void {
    const hangs = performance.now() - this.#activeAt > REPORT_MILLISECONDS;
    if (hangs || this.#errorCode !== null) void this.#send(null, this.#errorCode ?? '');
    this.#errorCode = null;
  }

  /**
   * Makes one attempt, because the next report follows soon. The client does not learn of a
   * failure: it would avoid a node of an earlier release, which only lacks this call.
   */
  async #send(backlog: OutboxBacklog | null, errorCode: string): Promise<void> {
    const { cluster, closing, warn } = this.#ports;
    if (closing.aborted) return;
    const { name, key } = this.#identity;
    const request: ReportOutboxRequest = { name: cut(name), key, backlog, errorCode };
    const { address, connection } = cluster.pick(undefined, this.#avoided);
    try {
      await connection.call('ReportOutbox', request, CALL_MILLISECONDS, closing);
      this.#avoided = undefined;
    } catch (error) {
      this.#avoided = address;
      if (error instanceof RefusalError && error.code === 'INVALID_REQUEST') warn(error);
    }
  }
}

const cut = (text: string): string => text.slice(0, TEXT_LENGTH_MAX).toWellFormed();

/** Only the code leaves the process, because a text can have credentials. An ORM wraps its errors. */
function codeOf(error: unknown, depth = 0): string {
  const { code, cause, original } = Object(error);
  if (typeof code === 'string' && /^\w{1,64}$/.test(code)) return code;
  return depth < CAUSES_MAX ? codeOf(cause ?? original, depth + 1) : '';
}
