/** A relay's writes. `$1` to `$3` name its lease. The result is null if that is lost. */
import { TRANSACTION_ID } from '../database.ts';
import { rowsNamed, sameGroup, type TableNames } from './table-names.ts';

/** Differs between any two copies of a table, and so between any two histories of its rows. */
export const PRODUCER_NAME = `concat_ws('-', 'outbox',
  to_char(pg_postmaster_start_time() at time zone 'UTC', 'YYYYMMDD"T"HH24MISS.US'),
  (select oid from pg_catalog.pg_database where datname = current_database()), l.tableoid)`;
export const IS_HELD: string = `holder = $1 and term = $2::text::bigint and ${PRODUCER_NAME} = $3`;

export const withLease = ({ relay }: TableNames): string =>
  `with seriatim_lease as (select from ${relay} l where ${IS_HELD} for share)`;

export const markStatement = (tables: TableNames): string =>
  writeStatement(
    tables,
    'mark json, place integer',
    `seriatim_whole as (
       select * from seriatim_given n where json_array_length(mark -> 'rows') =
         (select count(*) from (${rowsNamed(tables, 'n', "n.mark -> 'rows'")}) r)
     ), marked as (
       insert into ${tables.groups} as g (topic, message_group, mark, marked_at)
       select topic, message_group, mark, clock_timestamp() from seriatim_whole
       on conflict (topic, message_group) do update set mark = excluded.mark, marked_at = excluded.marked_at
       where g.mark is null returning 1
     )`,
    // A mark that is there already means that the tables have changed under this term.
    `case when (select count(*) from marked) = (select count(*) from seriatim_whole)
       then json_build_object('places', array(select place from seriatim_whole), 'transaction', ${TRANSACTION_ID}) end`,
  );

export const settleStatement = (tables: TableNames): string =>
  writeStatement(
    tables,
    'sent json, failure json, pause integer',
    `seriatim_deleted as (
       delete from ${tables.messages} where ctid = any (array(
         select r.ctid from seriatim_given n, lateral (${rowsNamed(tables, 'n', 'n.sent')}) r))
     ), seriatim_finished as (
       delete from ${tables.groups} where ctid = any (array(
         select (select ctid from ${tables.groups} g where ${sameGroup('g', 'n')})
         from seriatim_given n where n.failure is null))
     ), failed as (
       insert into ${tables.groups} as g (topic, message_group, failure, retry_at)
       select topic, message_group, failure, case when failure ->> 'type' = 'forgotten' then 'infinity'
         else clock_timestamp() + pause * interval '1 millisecond' end
       from seriatim_given where failure is not null
       on conflict (topic, message_group) do update set failure = excluded.failure, retry_at = excluded.retry_at,
         mark = case when excluded.failure ->> 'type' <> 'refused' then g.mark end
     )`,
  );

/** `changes` find the records of `$4` in `seriatim_given`, which is empty if the lease is lost. */
const writeStatement = (tables: TableNames, columns: string, changes: string, result = 'true'): string => `
  ${withLease(tables)}, seriatim_given as (
    select *, decode(hex, 'hex') as message_group
    from json_to_recordset($4::json) as given (topic text, hex text, ${columns})
    where exists (select from seriatim_lease)
  ), ${changes}
  select (select to_json(${result}) from seriatim_lease)::text`;
