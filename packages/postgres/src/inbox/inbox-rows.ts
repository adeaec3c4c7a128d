import { RecentMap } from '@seriatim/client/internal';
import { COMMIT_DURABLY, noTransaction, type Queryable, queryJson, TRANSACTION_ID } from '../database.ts';
import type { InboxBatch } from './inbox-batch.ts';
import {
  currentDigitsIn,
  digitsOf,
  IS_MARK,
  keyInRound,
  markOf,
  NO_MARK,
  newRowIdOf,
  type OwnerMark,
  topicDigitsOf,
} from './owner-mark.ts';

/** An open transaction, and the inbox's table that it finds. */
export interface RowsTransaction {
  readonly connection: Queryable;
  readonly id: string;
  readonly table: string;
}

/** The first two parameters of each statement. */
type Place = readonly [subscription: string, topicDigits: string];

/** Writes the rows of an inbox: its handled messages, and its owner marks. */
export class InboxRows {
  readonly #keepMilliseconds: number;
  /** The marks that were seen last. Each statement checks its mark, so a stale one does no harm. */
  readonly #marks = new RecentMap<OwnerMark>();

  constructor(keepMilliseconds: number) {
    this.#keepMilliseconds = keepMilliseconds;
  }

  /**
   * Records a batch, and gives its new messages. Gives null, and records nothing, if the inbox
   * belongs to another subscription of that name.
   */
  async record<Message>(
    transaction: RowsTransaction,
    { topic, subscription, subscriptionId, byKey }: InboxBatch<Message>,
  ): Promise<Message[] | null> {
    const place: Place = [subscription, topicDigitsOf(topic)];
    const fits = (mark: OwnerMark): boolean => subscriptionId === 0 || mark.subscriptionId === subscriptionId;
    const known = this.#marks.get(place.join()) ?? NO_MARK;
    let mark = fits(known) ? known : { ...known, subscriptionId };
    for (;;) {
      const keys = [...byKey.keys()].map((key) => keyInRound(key, mark.round));
      const { current, added } = await this.#insert(transaction, place, mark, keys);
      if (current === digitsOf(mark)) {
        this.#marks.set(place.join(), mark);
        const isNew = new Set(added);
        return [...byKey.values()].filter((_, at) => isNew.has(keys[at] as string));
      }
      mark = markOf(current);
      if (fits(mark)) continue;
      if (mark.subscriptionId !== 0) return null;
      mark = { ...mark, subscriptionId };
      await transaction.connection.query(insertMark(transaction.table, '$2'), [
        subscription,
        newRowIdOf(place[1], mark),
      ]);
    }
  }

  /** Lets the subscription that comes next own the inbox, after skipping this many `rounds`. */
  async disown(
    database: Queryable,
    table: string,
    topic: string,
    subscription: string,
    rounds: number,
  ): Promise<void> {
    const place: Place = [subscription, topicDigitsOf(topic)];
    const digits = await queryJson<string>(
      database,
      `select to_json(${currentDigitsIn(table)})::text as result`,
      [...place],
    );
    const mark = { round: markOf(digits).round + rounds, subscriptionId: 0 };
    // The mark of a `forget` that has come in between stays.
    await database.query(
      `with deleted as (
         delete from ${table} where ${IS_MARK} and message_id <= rpad($2::text || $4::text, 32, 'f')::uuid
       ), added as (${insertMark(table, '$3')})
       select ${COMMIT_DURABLY}`,
      [...place, newRowIdOf(place[1], mark), digits],
    );
  }

  /**
   * Inserts the keys if `mark` is the current one.
   *
   * - They are sorted, so that overlapping batches can't deadlock.
   * - The commit must be durable, because an acknowledgement follows it.
   * - A repeat locks its row. That writes to the log, so the commit waits until a synchronous
   *   standby has all that came before. After DO NOTHING, it would not wait.
   */
  async #insert(
    { connection, id, table }: RowsTransaction,
    place: Place,
    mark: OwnerMark,
    keys: readonly string[],
  ): Promise<{ readonly current: string; readonly added: readonly string[] }> {
    const answer = await queryJson<{ current: string; added: string[] } | null>(
      connection,
      `with mark as (select ${currentDigitsIn(table)} as digits), added as (
         insert into ${table} (subscription, message_id, expires_at)
         select $1::text, id, clock_timestamp() + $6::text::float8 * interval '1 millisecond'
         from unnest($5::text::uuid[]) id
         where ${TRANSACTION_ID} = $3::text and (select digits from mark) = $4::text order by id
         on conflict (subscription, message_id) do update set expires_at = excluded.expires_at where false
         returning replace(message_id::text, '-', '')
       )
       select case when ${TRANSACTION_ID} = $3::text then
           json_build_object('current', digits, 'added', array(table added))::text end as result,
         ${COMMIT_DURABLY}
       from mark`,
      [...place, id, digitsOf(mark), `{${keys.join()}}`, `${this.#keepMilliseconds}`],
    );
    if (answer === null) throw noTransaction();
    return answer;
  }
}

const insertMark = (table: string, rowId: string): string =>
  `insert into ${table} (subscription, message_id, expires_at)
   values ($1::text, ${rowId}::text::uuid, 'infinity') on conflict do nothing`;
