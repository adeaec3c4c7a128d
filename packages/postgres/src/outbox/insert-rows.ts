import { noTransaction, type Queryable, queryJson, TRANSACTION_ID } from '../database.ts';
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
  const text = `with seriatim_before as materialized (
      select pg_current_xact_id_if_assigned()::text like $1 as is_open
    ), added as (
      insert into ${messages} (topic, message_group, bytes, key, value, headers, producer_timestamp)
      select $2::text, decode("group", 'base64'), bytes, decode(key, 'base64'), decode(value, 'base64'),
        headers, "timestamp"
      from json_to_recordset($3::text::json)
        as given ("group" text, bytes integer, key text, value text, headers json, "timestamp" numeric)
      where (select is_open from seriatim_before)
    )
    select case when is_open then 'true' else to_json(${TRANSACTION_ID})::text end as result
    from seriatim_before`;
  const json = JSON.stringify(rows);
  const attempt = (idPattern: string): Promise<true | string> =>
    queryJson(transaction, text, [idPattern, topic, json]);
  const first = await attempt(ANY_ID);
  if (first !== true && (await attempt(first)) !== true) throw noTransaction();
}
