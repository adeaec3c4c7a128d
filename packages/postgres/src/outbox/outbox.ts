import { type Cluster, type OrderedMessage, SeriatimError } from '@seriatim/client';
import { argumentChecks as checks } from '@seriatim/client/internal';
import { TOPIC_NAME } from '@seriatim/protocol';
import { type Queryable, queryable } from '../database.ts';
import { OutboxRelay, type OutboxRelayOptions } from '../relay/outbox-relay.ts';
import { TABLE_CHECKS, type TableOptions } from '../tables.ts';
import { insertRows } from './insert-rows.ts';
import { type OutboxTables, outboxTables } from './outbox-tables.ts';
import { rowsOf } from './row-codec.ts';
import { type OutboxStatus, readStatus, resolveStopped } from './stopped-groups.ts';

const OPTIONS = checks.options<TableOptions>(TABLE_CHECKS);

/**
 * Gives access to an outbox, without a query. `database` should be a pool, because a single
 * connection does not come back after a failure. Throws INVALID_ARGUMENT.
 */
export function outbox(database: Queryable, options: TableOptions = {}): Outbox {
  return new Outbox(queryable(database, 'database'), outboxTables(OPTIONS(options, 'options')));
}

/** A table of messages that your transactions have committed, and that a relay has yet to send. */
export class Outbox {
  /** The statement of {@link ensure}, for a migration. */
  readonly sql: string;
  readonly #database: Queryable;
  readonly #tables: OutboxTables;

  /** @hidden */
  constructor(database: Queryable, tables: OutboxTables) {
    this.#database = database;
    this.#tables = tables;
    this.sql = tables.sql;
  }

  /** Creates the tables unless they exist. Several processes may call it at the same time. */
  async ensure(): Promise<void> {
    await this.#database.query(this.sql, []);
  }

  /**
   * Adds messages, which are sent if and only if `transaction` commits. Pass the connection that
   * has run BEGIN. The call takes no lock that another `add` waits for.
   *
   * Throws INVALID_ARGUMENT if no transaction is open, or if a message has timers. It checks the
   * messages as a send does. Each gets the header `seriatim-outbox-id`, so you can give 63 others.
   */
  async add(
    transaction: Queryable,
    topic: string,
    messages: OrderedMessage | readonly OrderedMessage[],
  ): Promise<void> {
    queryable(transaction, 'transaction');
    if (!TOPIC_NAME.test(checks.text(topic, 'topic')))
      throw new SeriatimError('INVALID_TOPIC_NAME', "a topic's name must have 1 to 128 of [A-Za-z0-9._-]");
    await insertRows(transaction, this.#tables, topic, rowsOf(messages));
  }

  /** Starts a relay. It needs the `produce` right on each topic. Throws INVALID_ARGUMENT. */
  relay(cluster: Cluster, options: OutboxRelayOptions = {}): OutboxRelay {
    return new OutboxRelay(this.#database, this.#tables, cluster, options);
  }

  /** Says what waits, and why. It works in any process, and counts all rows. */
  status(): Promise<OutboxStatus> {
    return readStatus(this.#database, this.#tables);
  }

  /**
   * Lets the relay try a stopped group now. `id` is {@link StoppedGroup.id}. Returns false if that
   * message stops no group. After WRITER_UNKNOWN, consumers might get the messages a second time.
   */
  retry(id: string): Promise<boolean> {
    return resolveStopped(this.#database, this.#tables, id, 'retry');
  }

  /**
   * Deletes the {@link StoppedGroup.messages} that stop a group, for ever. Returns false if the
   * message `id` stops no group. An attempt that is under way can still store the message.
   */
  skip(id: string): Promise<boolean> {
    return resolveStopped(this.#database, this.#tables, id, 'skip');
  }
}
