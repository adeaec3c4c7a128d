import type { ConsumedMessage, Duration, Identified } from '@seriatim/client';
import { argumentChecks as checks, deliveredOf, throwIfError } from '@seriatim/client/internal';
import { TOPIC_NAME } from '@seriatim/protocol';
import {
  isPool,
  type Queryable,
  queryable,
  queryJson,
  surviveRestarts,
  TRANSACTION_ID,
} from '../database.ts';
import { TABLE_CHECKS, type TableOptions } from '../tables.ts';
import { throttledWarning } from '../warnings.ts';
import { postponeAll, stopConsumer } from './give-back.ts';
import { ISOLATION, type Isolation, inHandlerTransaction, Outage, type Pool } from './handler-transaction.ts';
import { type InboxBatch, inboxBatchOf } from './inbox-batch.ts';
import type { InboxMessage } from './inbox-key.ts';
import { InboxRows, type RowsTransaction } from './inbox-rows.ts';
import { InboxTable } from './inbox-table.ts';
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

/** @inline */
type HandledMessage = InboxMessage & Pick<ConsumedMessage, 'signal'>;

/** These roll a handler's transaction back. */
const NOT_THE_OWNER = new Error('the inbox belongs to another subscription');
const SOME_COME_AGAIN = new Error('the handler has failed or postponed a message');

const DAY_MILLISECONDS = 86_400_000;
const KEEP = checks.accepting<number>(
  "a time from 1s to 36500d, such as '7d'",
  (value) => typeof value === 'number' && value >= 1_000 && value <= 36_500 * DAY_MILLISECONDS,
);
const nameOf = (what: string): checks.Check<string> =>
  checks.accepting(`a ${what}'s name`, (name) => typeof name === 'string' && TOPIC_NAME.test(name));
const OPTIONS = checks.fields<InboxOptions & { readonly keep?: number | undefined }>({
  ...TABLE_CHECKS,
  subscription: checks.optional(nameOf('subscription')),
  isolation: checks.optional(ISOLATION),
  keep: checks.optional((value, field) => KEEP(checks.fromDuration(value, field), field)),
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
 *
 * If a subscription or its topic is deleted and created again, the inbox closes the consumer at its
 * first message, and `run` throws INVALID_SUBSCRIPTION. Call {@link forget} or {@link carryOver} then.
 */
export class Inbox<Database extends Queryable = Queryable> {
  /** The statement of {@link ensure}, for a migration. */
  readonly sql: string;
  readonly #database: Queryable;
  readonly #table: InboxTable;
  readonly #subscription: string | undefined;
  readonly #isolation: Isolation | undefined;
  readonly #rows: InboxRows;
  readonly #pruner: Pruner;
  readonly #warn: (error: unknown) => void;
  readonly #warnUnchecked = throttledWarning('SERIATIM_INBOX', 'the inbox skips repeats');

  /** @hidden */
  constructor(database: Database, options: InboxOptions) {
    this.#database = queryable(database, 'database');
    const { subscription, keep = 7 * DAY_MILLISECONDS, isolation, ...names } = OPTIONS(options, 'options');
    this.#table = new InboxTable(names);
    this.#subscription = subscription;
    this.#isolation = isolation;
    this.#rows = new InboxRows(keep);
    this.#pruner = new Pruner(database, this.#table, keep);
    this.#warn = throttledWarning('SERIATIM_INBOX', `can't write to the inbox ${this.#table.name}`);
    this.sql = this.#table.sql;
    surviveRestarts(database);
  }

  /** Creates the table unless it exists. Several processes may call it at the same time. */
  async ensure(): Promise<void> {
    await this.#table.ensure(this.#database);
  }

  /**
   * Makes a handler for `consumer.run`. It calls `handle` in one transaction with what `run` gives: a
   * message, or an array with the option `batch` or `messagesPerTask`. It leaves out the repeats,
   * and makes no call if nothing is left. Throws INVALID_ARGUMENT unless the inbox has a pool of `pg`.
   *
   * - If `handle` throws or returns an error, or one of its statements fails, nothing commits.
   * - If it calls `reject`, `nack` or `postpone` on a message, nothing commits either. It is then
   *   called again with the other groups. An `ack` takes effect only with the commit.
   * - A COMMIT in `handle` fails, and rolls everything back. To nest work, use a savepoint.
   * - While the database is down or read-only, it postpones the message. That counts no failure.
   * - After a serialization failure or a deadlock, it calls `handle` again in a new transaction.
   *   That counts no failure either.
   * - The timeout of a statement is the message's failure. `handlerTimeout` counts from the start of
   *   the transaction.
   * - When `message.signal` aborts, the transaction ends, and so does its statement on the server.
   * - The transaction also ends after 60 s without a statement. To change that time, set
   *   `idle_in_transaction_session_timeout` for the pool or the server.
   */
  handler<Given = Identified<ConsumedMessage>>(
    handle: (given: Given, transaction: Pick<Database, 'query'>) => unknown,
  ): (given: Given & (HandledMessage | readonly HandledMessage[])) => Promise<unknown> {
    checks.callback()(handle, 'handle');
    if (!isPool(this.#database))
      throw checks.invalidArgument(
        'database',
        'handler() needs a pool of pg; otherwise, call add() in your own transaction',
      );
    return async (given) => {
      const isArray = Array.isArray(given);
      let messages = (isArray ? given : [given]) as readonly HandledMessage[];
      while (messages.length > 0) {
        const delivered = messages.flatMap((message) => deliveredOf(message) ?? []);
        const batch = inboxBatchOf(messages, this.#subscription);
        let isCommitted = false;
        for (const message of delivered) message.holdAck();
        try {
          // The handler gets a copy, because it may change its array.
          const result = await this.#commit(
            batch,
            (messages[0] as HandledMessage).signal,
            (added, transaction) => handle((isArray ? [...added] : given) as Given, transaction),
          );
          isCommitted = true;
          return result;
        } catch (error) {
          if (error === NOT_THE_OWNER) throw await stopConsumer(messages, batch);
          if (error instanceof Outage && isArray) postponeAll(messages, error);
          if (error !== SOME_COME_AGAIN) throw error;
          messages = messages.filter((message) => !comesAgain(message));
        } finally {
          for (const message of delivered) message.releaseAck(isCommitted);
        }
      }
      return undefined;
    };
  }

  /**
   * Records messages of one topic and subscription in your own transaction, and gives those that
   * are no repeats, in their order. Call it once, before the transaction takes other locks. If one
   * of them fails or has to wait, roll back.
   */
  add<Message extends InboxMessage>(transaction: Queryable, messages: readonly Message[]): Promise<Message[]>;
  /**
   * Records a message in your own transaction. If it returns false, the message is a repeat: do
   * nothing. Your handler must throw unless the transaction commits, also for a repeat. Throws
   * INVALID_ARGUMENT if no transaction is open.
   */
  add(transaction: Queryable, message: InboxMessage): Promise<boolean>;
  async add(
    transaction: Queryable,
    given: InboxMessage | readonly InboxMessage[],
  ): Promise<boolean | InboxMessage[]> {
    queryable(transaction, 'transaction');
    const messages = (Array.isArray(given) ? given : [given]) as readonly InboxMessage[];
    if (messages.length === 0) return [];
    const batch = inboxBatchOf(messages, this.#subscription);
    const [id, schema] = await queryJson<[string, string | null]>(
      transaction,
      `select json_build_array(${TRANSACTION_ID}, ${this.#table.schemaSql})::text as result`,
    );
    const added = await this.#record({ connection: transaction, id, table: this.#table.at(schema) }, batch);
    if (added === null) throw await stopConsumer(messages, batch);
    return Array.isArray(given) ? added : added.length > 0;
  }

  /**
   * Forgets what a subscription has handled, so that all of it is applied again: after a rewind, or
   * after the subscription was created again. Call it while no worker of that subscription runs.
   * It takes no longer for a large table, and leaves other topics alone.
   */
  async forget(topic: string, subscription: string): Promise<void> {
    await this.#disown(topic, subscription, 1);
  }

  /** Lets a subscription that was created again go on skipping what the earlier one has handled. */
  async carryOver(topic: string, subscription: string): Promise<void> {
    await this.#disown(topic, subscription, 0);
  }

  /** Records a batch and handles its new messages, in one transaction. */
  #commit(
    batch: InboxBatch<HandledMessage>,
    signal: AbortSignal,
    handle: (added: readonly HandledMessage[], transaction: Queryable) => unknown,
  ): Promise<unknown> {
    const work = async (connection: Queryable, id: string, schema: unknown): Promise<unknown> => {
      const table = this.#table.at(schema as string | null);
      const added = await this.#record({ connection, id, table }, batch);
      if (added === null) throw NOT_THE_OWNER;
      if (added.length === 0) return undefined;
      const result = await handle(added, connection);
      throwIfError(result);
      // Its record would make the inbox skip that message when it comes again.
      if (added.some(comesAgain)) throw SOME_COME_AGAIN;
      return result;
    };
    const pool = this.#database as Queryable & Pool;
    return inHandlerTransaction(pool, signal, this.#warn, work, this.#isolation, this.#table.schemaSql);
  }

  async #disown(topic: string, subscription: string, rounds: number): Promise<void> {
    nameOf('topic')(topic, 'topic');
    nameOf('subscription')(subscription, 'subscription');
    const table = await this.#table.find(this.#database);
    await this.#rows.disown(this.#database, table, topic, subscription, rounds);
  }

  async #record<Message>(
    transaction: RowsTransaction,
    batch: InboxBatch<Message>,
  ): Promise<Message[] | null> {
    const added = await this.#rows.record(transaction, batch);
    if (batch.isUnchecked && added?.length !== batch.byKey.size)
      this.#warnUnchecked('the node is too old to tell whether their subscription was created again');
    const pruned = this.#pruner.pruneIfDue();
    // One connection runs one statement at a time. A pool might have no free connection now.
    if (transaction.connection === this.#database) await pruned;
    return added;
  }
}

const comesAgain = (message: object): boolean => deliveredOf(message)?.comesAgain === true;
