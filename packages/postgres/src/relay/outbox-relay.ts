import { randomUUID } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import type { Cluster } from '@seriatim/client';
import { argumentChecks as checks } from '@seriatim/client/internal';
import type { Queryable } from '../database.ts';
import type { TableFinder } from '../outbox/table-finder.ts';
import { throttledWarning } from '../warnings.ts';
import { Lease } from './lease.ts';
import { relayConnection } from './relay-connection.ts';
import { RelayDatabase } from './relay-database.ts';
import { RelayReporter } from './relay-reporter.ts';
import { RelayTerm } from './relay-term.ts';
import { TermEnded } from './term-ended.ts';

/** Options of {@link Outbox.relay}. */
export interface OutboxRelayOptions {
  /**
   * Gets the errors of the database, and those of stopped groups. The latter are SeriatimErrors
   * with `id`, `topic` and `group` in their `details`. The relay goes on after each error.
   * @defaultValue the process warning SERIATIM_OUTBOX, at most once a minute for each error code
   */
  readonly onError?: ((error: Error) => unknown) | undefined;
}

/** The pause between two attempts to get the lease. */
const STANDBY_MILLISECONDS = 250;

const OPTIONS = checks.options<OutboxRelayOptions>({ onError: checks.optional(checks.callback()) });
const CLUSTER = checks.accepting<Cluster>(
  'a Cluster that is open',
  (value) => checks.hasMethods(value, 'producer', 'onClose') && !(value as Cluster).closed,
);

/**
 * Sends the messages of an outbox, and deletes them. One relay of a table works at a time. Another
 * one takes over when it closes, or 5 s after it has crashed or hung. The cluster shows a
 * finding when the outbox's messages are a minute late, or when no relay runs.
 *
 * It has one connection beside the pool, and keeps no state in that session.
 */
export class OutboxRelay {
  readonly #closing = new AbortController();
  readonly #closed: Promise<void>;

  /** @hidden */
  constructor(database: Queryable, finder: TableFinder, cluster: Cluster, options: OutboxRelayOptions) {
    const warn = throttledWarning('SERIATIM_OUTBOX', `the relay of ${finder.named.messages}`);
    const { onError = warn } = OPTIONS(options, 'options');
    const report = (error: unknown): void =>
      void Promise.resolve(error as Error)
        .then(onError)
        .catch(warn);
    const stopListening = CLUSTER(cluster, 'cluster').onClose(() => this.#closing.abort());
    const reporter = new RelayReporter({
      cluster,
      name: finder.named.messages,
      closing: this.#closing.signal,
      warn,
    });
    this.#closed = this.#run(database, finder, cluster, reporter, report).finally(stopListening);
  }

  /**
   * Waits up to 5 s for the sends that are under way, and lets another relay take over. Other
   * messages stay in the table. Call it before you close the pool and the cluster.
   */
  close(): Promise<void> {
    this.#closing.abort();
    return this.#closed;
  }

  /** `await using`: as {@link close}. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(
    pool: Queryable,
    finder: TableFinder,
    cluster: Cluster,
    reporter: RelayReporter,
    report: (error: unknown) => void,
  ): Promise<void> {
    const holder = randomUUID();
    const closing = this.#closing.signal;
    const connections = new RelayDatabase(pool, closing, report);
    for (let term = 1; !closing.aborted; term++) {
      try {
        const database = relayConnection(connections);
        const tables = await finder.find(database);
        const lease = await Lease.take(database, tables, holder, term);
        if (lease === null) await reporter.standBy(database, tables);
        else await new RelayTerm({ database, tables, cluster, lease, closing, reporter, report }).run();
      } catch (error) {
        if (!(error instanceof TermEnded || closing.aborted)) {
          reporter.failed(error);
          report(error);
        }
      }
      await setTimeout(STANDBY_MILLISECONDS, undefined, { signal: closing }).catch(() => {});
    }
    await connections.close();
  }
}
