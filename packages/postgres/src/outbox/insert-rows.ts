import { noTransaction, type Queryable, queryJson } from '../database.ts';
import type { NewRow } from './row-codec.ts';
import type { TableFinder } from './table-finder.ts';

/** Names a transaction. Unlike an id, it costs no write. */
const STAMP = "concat_ws(' ', pg_backend_pid(), extract(epoch from now()))";
const HAS_WRITTEN = 'pg_current_xact_id_if_assigned() is not null';

/** The last unfinished call on each connection. It never rejects. */
const unfinished = new WeakMap<Queryable, Promise<unknown>>();

/** A call can take several statements, so it waits for the earlier calls on its connection. */
export async function insertRows(
  transaction: Queryable,
  finder: TableFinder,
  topic: string,
  rows: readonly NewRow[],
): Promise<void> {
  if (rows.length === 0) return;
  const inserted = insertAfter(unfinished.get(transaction), transaction, finder, topic, rows);
  const ended = inserted.catch(() => {});
  unfinished.set(transaction, ended);
  await ended;
  if (unfinished.get(transaction) === ended) unfinished.delete(transaction);
  return inserted;
}

/**
 * Writes the rows only inside an open transaction. One that has written before has an id, which a
 * statement on its own lacks. Otherwise, the insert demands the stamp that the first statement saw,
 * because the connection might be in its next transaction by then.
 */
async function insertAfter(
  earlier: Promise<unknown> | undefined,
  transaction: Queryable,
  finder: TableFinder,
  topic: string,
  rows: readonly NewRow[],
): Promise<void> {
  const [source, values] = rows.length === 1 ? oneRow(rows[0] as NewRow) : manyRows(rows);
  const insert = (table: string, stamp = ''): Promise<true | string> =>
    queryJson(
      transaction,
      `with added as (
         insert into ${table} (topic, message_group, bytes, key, value, headers, producer_timestamp)
         select $2::text, ${source} where case when $1 = '' then ${HAS_WRITTEN} else ${STAMP} = $1 end
         returning 1
       )
       select case when count(*) > 0 then 'true' else to_json(${STAMP})::text end as result from added`,
      [stamp, topic, ...values],
    );
  const first =
    finder.found === undefined || earlier !== undefined
      ? await queryJson<string>(transaction, `select to_json(${STAMP})::text as result`)
      : await insert(finder.found.messages);
  if (first === true) return;
  await earlier;
  const { messages } = await finder.find(transaction);
  if ((await insert(messages, first)) !== true) throw noTransaction();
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
