import { noTransaction, type Queryable, resultRows, transactionIdOf } from '../database.ts';
import type { OutboxTables } from './outbox-tables.ts';
import type { NewRow } from './row-codec.ts';

/** A pattern for `like`. */
const ANY_ID = '%';

/**
 * Writes the rows only inside an open transaction. One that has written before has an id already,
 * which a statement on its own never has. Any other gets an id, and a second attempt demands that.
 */
export async function insertRows(
  transaction: Queryable,
  { messages }: OutboxTables,
  topic: string,
  rows: readonly NewRow[],
): Promise<void> {
  if (rows.length === 0) return;
  const [source, values] = rows.length === 1 ? oneRow(rows[0] as NewRow) : manyRows(rows);
  const text = `insert into ${messages} (topic, message_group, bytes, key, value, headers, producer_timestamp)
    select $2::text, ${source} where pg_current_xact_id_if_assigned()::text like $1 returning '' as result`;
  const attempt = async (idPattern: string): Promise<boolean> =>
    resultRows(await transaction.query(text, [idPattern, topic, ...values])).length > 0;
  if (await attempt(ANY_ID)) return;
  if (!(await attempt(await transactionIdOf(transaction)))) throw noTransaction();
}

/** The rest of a `select`, and its parameters from `$3`. */
type Source = [text: string, values: string[]];

/** The server plans this form faster. */
const oneRow = ({ group, bytes, key, value, headers, timestamp }: NewRow): Source => [
  `decode($3, 'base64'), $4::text::integer, decode($5, 'base64'), decode($6, 'base64'),
   $7::text::json, $8::text::numeric`,
  [group, `${bytes}`, key, value, JSON.stringify(headers), `${timestamp}`],
];

const manyRows = (rows: readonly NewRow[]): Source => [
  `decode("group", 'base64'), bytes, decode(key, 'base64'), decode(value, 'base64'), headers, "timestamp"
   from json_to_recordset($3::text::json)
     as given ("group" text, bytes integer, key text, value text, headers json, "timestamp" numeric)`,
  [JSON.stringify(rows)],
];
