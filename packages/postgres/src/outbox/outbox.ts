import { type Cluster, type OrderedMessage, SeriatimError } from '@seriatim/client';
import { argumentChecks as checks } from '@seriatim/client/internal';
import { TOPIC_NAME } from '@seriatim/protocol';
import { type Queryable, queryable, surviveRestarts } from '../database.ts';
import { OutboxRelay, type OutboxRelayOptions } from '../relay/outbox-relay.ts';
import { TABLE_CHECKS, type TableOptions } from '../tables.ts';
import { insertRows } from './insert-rows.ts';
import { rowsOf } from './row-codec.ts';
import { type OutboxStatus, readStatus, resolveStopped } from './stopped-groups.ts';
import { TableFinder } from './table-finder.ts';

const OPTIONS = checks.options<TableOptions>(TABLE_CHECKS);

/**
 * Gives access to an outbox, without a query. `database` should be a pool, because a single
 * connection does not come back after a failure. Throws INVALID_ARGUMENT.
 */
export function outbox(database: Queryable, options: TableOptions = {}): Outbox {
  return new Outbox(queryable(database, 'database'), OPTIONS(options, 'options'));
}

/** A table of messages that your transactions have committed, and that a relay has yet to send. */
export class Outbox {
  /** The statement of {@link ensure}, for a migration. */
  readonly sql: string;
  readonly #database: Queryable;
  readonly #tables: TableFinder;

  /** @hidden */
  constructor(database: Queryable, options: TableOptions) {
    this.#database = database;
    this.#tables = new TableFinder(options);
    this.sql = this.#tables.named.sql;
    surviveRestarts(database);
  }

  /**
   * Creates the tables unless they exist. Several processes may call it at the same time. From then
   * on, this outbox uses those tables, whatever the `search_path` of a transaction is.
   */
  ensure(): Promise<void> {
    return this.#tables.ensure(this.#database);
  }

  /**
   * Adds messages, which are sent if and only if `transaction` commits. Pass the connection that
   * has run BEGIN. The call takes no lock that another `add` waits for.
   *
   * Throws INVALID_ARGUMENT if no transaction is open, or if a message has timers or an `id`. It
   * checks the messages as a send does. Each gets the header `seriatim-outbox-id`, so you can give
   * 63 others.
   */
  add(
    transaction: Queryable,
    topic: string,
    messages: OrderedMessage | readonly OrderedMessage[],
  ): Promise<void>;
  async add(transaction: Queryable, topic: string, messages: unknown, options?: unknown): Promise<void> {
    queryable(transaction, 'transaction');
    if ([messages, options].flat().some((one) => Object(one).id !== undefined))
      throw checks.invalidArgument(
        'id',
        'an outbox sends each message that commits; to drop repeats, use a unique key in your own table',
      );
    if (options !== undefined) throw checks.invalidArgument('options', 'add() takes none');
    if (!TOPIC_NAME.test(checks.text(topic, 'topic')))
      throw new SeriatimError('INVALID_TOPIC_NAME', "a topic's name must have 1 to 128 of [A-Za-z0-9._-]");
    await insertRows(transaction, this.#tables, topic, rowsOf(messages));
  }

  /** Starts a relay. It needs the `produce` right on each topic. Throws INVALID_ARGUMENT. */
  relay(cluster: Cluster, options: OutboxRelayOptions = {}): OutboxRelay {
    return new OutboxRelay(this.#database, this.#tables, cluster, options);
  }

  /** Says what waits, and why. It works in any process, and counts all rows. */
  async status(): Promise<OutboxStatus> {
    return readStatus(this.#database, await this.#tables.find(this.#database));
  }

  /**
   * Lets the relay try a stopped group now. `id` is {@link StoppedGroup.id}. Returns false if that
   * message stops no group. After WRITER_UNKNOWN, consumers might get the messages a second time.
   */
  async retry(id: string): Promise<boolean> {
    return resolveStopped(this.#database, await this.#tables.find(this.#database), id, 'retry');
  }

  /**
   * Deletes the {@link StoppedGroup.messages} that stop a group, for ever. Returns false if the
   * message `id` stops no group. An attempt that is under way can still store the message.
   */
  async skip(id: string): Promise<boolean> {
    return resolveStopped(this.#database, await this.#tables.find(this.#database), id, 'skip');
  }
}
