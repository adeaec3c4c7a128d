import type { ConsumedMessage, Duration, Identified } from '@seriatim/client';
import { argumentChecks as checks, subscriptionOf, throwIfError } from '@seriatim/client/internal';
import { TOPIC_NAME } from '@seriatim/protocol';
import {
  COMMIT_DURABLY,
  isPool,
  noTransaction,
  type Queryable,
  queryable,
  queryJson,
  surviveRestarts,
  TRANSACTION_ID,
  transactionIdOf,
} from '../database.ts';
import { creation, quotedName, TABLE_CHECKS, type TableOptions } from '../tables.ts';
import { throttledWarning } from '../warnings.ts';
import { ISOLATION, type Isolation, inHandlerTransaction, type Pool } from './handler-transaction.ts';
import { type InboxMessage, inboxKeyOf } from './inbox-key.ts';
import { Pruner } from './pruner.ts';

/** Options of {@link inbox}. */
export interface InboxOptions extends TableOptions {
  /**
   * The name for messages that have no subscription, such as a reader's or copies.
   * A consumer's message always counts for its own subscription.
   * @defaultValue none, so the inbox refuses such messages
   */
  readonly subscription?: string | undefined;
  /**
   * How long the inbox remembers a message after it was handled: from 1 second to 36,500 days. Make
   * it longer than any outage of your workers, and than the age of a backup that you might restore.
   * A change applies to the messages that are handled afterwards.
   * @defaultValue `7d`
   */
  readonly keep?: Duration | undefined;
  /**
   * The isolation level of the transactions of {@link Inbox.handler}.
   * @defaultValue the connection's `default_transaction_isolation`
   */
  readonly isolation?: Isolation | undefined;
}

type PrimaryKey = readonly [subscription: string, messageId: string];

const DAY_MILLISECONDS = 86_400_000;
const KEEP = checks.accepting<number>(
  "a time from 1s to 36500d, such as '7d'",
  (value) => typeof value === 'number' && value >= 1_000 && value <= 36_500 * DAY_MILLISECONDS,
);
const OPTIONS = checks.fields<InboxOptions & { readonly keep?: number | undefined }>({
  ...TABLE_CHECKS,
  subscription: checks.optional(
    checks.accepting<string>(
      "a subscription's name",
      (name) => typeof name === 'string' && TOPIC_NAME.test(name),
    ),
  ),
  keep: checks.optional((value, field) => KEEP(checks.fromDuration(value, field), field)),
  isolation: checks.optional(ISOLATION),
});

/** Gives access to an inbox, without a query. Throws INVALID_ARGUMENT. */
export function inbox<Database extends Queryable>(
  database: Database,
  options: InboxOptions = {},
): Inbox<Database> {
  return new Inbox(database, options);
}

/**
 * A table of the messages that each subscription has handled. It knows a message by `messageId`,
 * and one from an outbox by the id of its row. While in use, it deletes expired rows once a minute.
 */
export class Inbox<Database extends Queryable = Queryable> {
  /** The statement of {@link ensure}, for a migration. */
  readonly sql: string;
  readonly #database: Queryable;
  readonly #table: string;
  readonly #subscription: string | undefined;
  readonly #keepMilliseconds: number;
  readonly #isolation: Isolation | undefined;
  readonly #pruner: Pruner;

  /** @hidden */
  constructor(database: Database, options: InboxOptions) {
    this.#database = queryable(database, 'database');
    const {
      subscription,
      keep = 7 * DAY_MILLISECONDS,
      isolation,
      schema,
      table = 'seriatim_inbox',
    } = OPTIONS(options, 'options');
    this.#table = quotedName(schema, table);
    this.#subscription = subscription;
    this.#keepMilliseconds = keep;
    this.#isolation = isolation;
    this.#pruner = new Pruner(database, this.#table, keep);
    const definitions = `
      create table ${this.#table} (
        subscription text collate "C" not null,
        message_id uuid not null,
        expires_at timestamptz not null,
        primary key (subscription, message_id)
      );
      create index on ${this.#table} (expires_at);`;
    this.sql = creation(this.#table, 'subscription, message_id, expires_at', definitions);
    surviveRestarts(database);
  }

  /** Creates the table unless it exists. Several processes may call it at the same time. */
  async ensure(): Promise<void> {
    await this.#database.query(this.sql, []);
  }

  /**
   * Makes a handler for `consumer.run`. It calls `handle` in a transaction, unless the message is a
   * repeat. Throws INVALID_ARGUMENT unless the inbox has a pool of `pg`.
   *
   * - If `handle` throws or returns an error, or one of its statements fails, nothing commits.
   * - A COMMIT in `handle` fails, and rolls everything back. To nest work, use a savepoint.
   * - While the database is down or read-only, it postpones the message. That counts no failure.
   * - The transaction ends when `message.signal` aborts, or after 60 s without a statement. To
   *   change that time, set `idle_in_transaction_session_timeout` for the pool or the server.
   */
  handler<Message extends InboxMessage & Pick<ConsumedMessage, 'signal'> = Identified<ConsumedMessage>>(
    handle: (message: Message, transaction: Pick<Database, 'query'>) => unknown,
  ): (message: Message) => Promise<unknown> {
    checks.callback()(handle, 'handle');
    if (!isPool(this.#database))
      throw checks.invalidArgument(
        'database',
        'handler() needs a pool of pg; otherwise, call add() in your own transaction',
      );
    const warn = throttledWarning('SERIATIM_INBOX', `can't write to the inbox ${this.#table}`);
    return async (message) => {
      const key = this.#keyOf(message);
      return inHandlerTransaction(
        this.#database as Queryable & Pool,
        message.signal,
        warn,
        async (transaction, id) => {
          if (!(await this.#record(transaction, id, key))) return undefined;
          const result = await handle(message, transaction);
          throwIfError(result);
          return result;
        },
        this.#isolation,
      );
    };
  }

  /**
   * Records a message in your own transaction. If it returns false, the message is a repeat: do
   * nothing. Your handler must throw unless the transaction commits. Throws INVALID_ARGUMENT if no
   * transaction is open.
   */
  async add(transaction: Queryable, message: InboxMessage): Promise<boolean> {
    queryable(transaction, 'transaction');
    const key = this.#keyOf(message);
    return this.#record(transaction, await transactionIdOf(transaction), key);
  }

  #keyOf(message: InboxMessage): PrimaryKey {
    const id = inboxKeyOf(message);
    const own = subscriptionOf(message);
    // The subscription of a fake message is empty.
    const subscription = own || (this.#subscription ?? own);
    if (subscription !== undefined) return [subscription, id];
    throw checks.invalidArgument(
      'message',
      "it has no subscription; pass a consumer's message itself, or give inbox() the option subscription",
    );
  }

  /** The commit must be durable, because an acknowledgement follows it. */
  async #record(transaction: Queryable, transactionId: string, key: PrimaryKey): Promise<boolean> {
    const isNew = await queryJson<boolean | null>(
      transaction,
      `with added as (
         insert into ${this.#table} (subscription, message_id, expires_at)
         select $2::text, $3::text::uuid, clock_timestamp() + $4::text::float8 * interval '1 millisecond'
         where ${TRANSACTION_ID} = $1 on conflict do nothing returning 1
       )
       select case when ${TRANSACTION_ID} = $1 then exists (select from added)::text end as result,
         ${COMMIT_DURABLY}`,
      [transactionId, ...key, `${this.#keepMilliseconds}`],
    );
    if (isNew === null) throw noTransaction();
    const pruned = this.#pruner.pruneIfDue();
    // One connection runs one statement at a time. A pool might have no free connection now.
    if (transaction === this.#database) await pruned;
    return isNew;
  }
}
