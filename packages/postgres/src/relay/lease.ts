import { reasonOf } from '@seriatim/client/internal';
import { COMMIT_DURABLY, queryJson, TRANSACTION_ID, transactionIdOf } from '../database.ts';
import { type OutboxTables, rowsNamed, sameGroup } from '../outbox/outbox-tables.ts';
import { toBase64 } from '../outbox/row-codec.ts';
import { type Batch, keyOf, keysOf, type Mark, type Outcome } from './batch.ts';
import { insideTransaction, type RelayConnection } from './relay-connection.ts';
import { TermEnded } from './term-ended.ts';

const EXPIRY = "clock_timestamp() + interval '5 seconds'";
const FIRST_RETRY_MILLISECONDS = 100;
const RETRY_MILLISECONDS_MAX = 10_000;

/** Differs between any two copies of a table, and so between any two histories of its rows. */
const PRODUCER_NAME = `concat_ws('-', 'outbox',
  to_char(pg_postmaster_start_time() at time zone 'UTC', 'YYYYMMDD"T"HH24MISS.US'),
  (select oid from pg_catalog.pg_database where datname = current_database()), l.tableoid)`;
const IS_HELD = `holder = $1 and term = $2::text::bigint and ${PRODUCER_NAME} = $3`;
const HAS_COMMITTED = "select (pg_xact_status($1::text::xid8) = 'committed')::text as result";

/**
 * The right to write to an outbox's tables for one term, and those writes. They throw TermEnded
 * once another term has begun.
 *
 * Each write is one durable statement that locks the lease, so a takeover sees all earlier writes.
 * Its result is small. So the server commits, and frees the lock, even if this process is paused.
 */
export class Lease {
  readonly producerName: string;
  readonly #database: RelayConnection;
  readonly #tables: OutboxTables;
  /** The parameters of {@link IS_HELD}. */
  readonly #token: string[];

  private constructor(database: RelayConnection, tables: OutboxTables, token: [string, string, string]) {
    this.#database = database;
    this.#tables = tables;
    this.#token = token;
    this.producerName = token[2];
  }

  /** Null while another relay has the lease. A holder's `term` must rise with each call. */
  static async take(
    database: RelayConnection,
    tables: OutboxTables,
    holder: string,
    term: number,
  ): Promise<Lease | null> {
    // An expiry far ahead means that the server's clock was set back.
    const isFree = `(l.holder = $1 and l.term < $2::text::bigint) or (l.holder <> $1 and l.offered)
      or l.expires_at not between clock_timestamp() and clock_timestamp() + interval '10 seconds'`;
    const values = [holder, `${term}`];
    const isTaken = `select exists (select from ${tables.relay} l where not (${isFree}))::text as result`;
    if (await queryJson<boolean>(database, isTaken, values)) return null;
    const earlierId = await transactionIdOf(database);
    if (earlierId === (await transactionIdOf(database))) throw insideTransaction();
    const name = await queryJson<string | null>(
      database,
      `with taken as (
         insert into ${tables.relay} as l (holder, term, expires_at) values ($1, $2::text::bigint, ${EXPIRY})
         on conflict (sole) do update
         set holder = $1, term = excluded.term, expires_at = ${EXPIRY}, offered = false
         where ${isFree} returning ${PRODUCER_NAME} as name
       )
       select (select to_json(name) from taken)::text as result, ${COMMIT_DURABLY}`,
      values,
    );
    return name === null ? null : new Lease(database, tables, [holder, `${term}`, name]);
  }

  /** Another relay may take an offered lease at once. Until then, this term goes on. */
  renew(isOffered: boolean): Promise<void> {
    return this.#update(`expires_at = ${EXPIRY}, offered = ${isOffered}`);
  }

  release(): Promise<void> {
    return this.#update("expires_at = '-infinity'");
  }

  /**
   * Writes the marks, and gives the keys of the groups that may be sent. The rows of the others are
   * gone: somebody has skipped them, or the server has lost their asynchronous commit.
   */
  async mark(marks: readonly { readonly batch: Batch; readonly mark: Mark }[]): Promise<Set<string>> {
    const written = await this.#write<{ places: number[]; transaction: string }>(
      marks.map(({ batch: { topic, hex }, mark }, place) => ({ topic, hex, mark, place })),
      'mark json, place integer',
      `seriatim_whole as (
         select * from seriatim_given n where json_array_length(mark -> 'rows') =
           (select count(*) from (${rowsNamed(this.#tables, 'n', "n.mark -> 'rows'")}) r)
       ), marked as (
         insert into ${this.#tables.groups} as g (topic, message_group, mark, marked_at)
         select topic, message_group, mark, clock_timestamp() from seriatim_whole
         on conflict (topic, message_group) do update set mark = excluded.mark, marked_at = excluded.marked_at
         where g.mark is null returning 1
       )`,
      // A mark that is there already means that the tables have changed under this term.
      `case when (select count(*) from marked) = (select count(*) from seriatim_whole)
         then json_build_object('places', array(select place from seriatim_whole), 'transaction', ${TRANSACTION_ID}) end`,
    );
    if (
      this.#database.mayBeShared &&
      !(await queryJson(this.#database, HAS_COMMITTED, [written.transaction]))
    )
      throw insideTransaction();
    const places = new Set(written.places);
    return new Set(marks.filter((_, place) => places.has(place)).map(({ batch }) => keyOf(batch)));
  }

  /** Deletes the stored rows together with their marks, and records the failures. */
  async settle(outcomes: readonly Outcome[]): Promise<void> {
    const { messages, groups } = this.#tables;
    await this.#write(
      outcomes.map(recordOf),
      'sent json, failure json, pause integer',
      `seriatim_deleted as (
         delete from ${messages} where ctid = any (array(
           select r.ctid from seriatim_given n, lateral (${rowsNamed(this.#tables, 'n', 'n.sent')}) r))
       ), seriatim_finished as (
         delete from ${groups} where ctid = any (array(
           select (select ctid from ${groups} g where ${sameGroup('g', 'n')})
           from seriatim_given n where n.failure is null))
       ), failed as (
         insert into ${groups} as g (topic, message_group, failure, retry_at)
         select topic, message_group, failure, case when failure ->> 'type' = 'forgotten' then 'infinity'
           else clock_timestamp() + pause * interval '1 millisecond' end
         from seriatim_given where failure is not null
         on conflict (topic, message_group) do update set failure = excluded.failure, retry_at = excluded.retry_at,
           mark = case when excluded.failure ->> 'type' <> 'refused' then g.mark end
       )`,
    );
  }

  /** Forgets the groups whose last rows an operator has removed. */
  async forgetEmptyGroups(): Promise<void> {
    const { messages, groups } = this.#tables;
    await this.#write(
      [],
      'unused text',
      `forgotten as (
         delete from ${groups} g where exists (select from seriatim_lease)
           and not exists (select from ${messages} m where ${sameGroup('m', 'g')} offset 0)
       )`,
    );
  }

  async #update(assignments: string): Promise<void> {
    const text = `with changed as (update ${this.#tables.relay} l set ${assignments} where ${IS_HELD} returning 1)
      select exists (select from changed)::text as result`;
    if (!(await queryJson<boolean>(this.#database, text, this.#token))) throw new TermEnded();
  }

  /** `changes` find the records in `seriatim_given`, which is empty if the lease is lost. */
  async #write<Result>(
    records: readonly object[],
    columns: string,
    changes: string,
    result = 'true',
  ): Promise<Result> {
    const answer = await queryJson<Result | null>(
      this.#database,
      `with seriatim_lease as (select from ${this.#tables.relay} l where ${IS_HELD} for share),
       seriatim_given as (
         select *, decode(hex, 'hex') as message_group
         from json_to_recordset($4::text::json) as given (topic text, hex text, ${columns})
         where exists (select from seriatim_lease)
       ), ${changes}
       select (select to_json(${result}) from seriatim_lease)::text as result, ${COMMIT_DURABLY}`,
      [...this.#token, JSON.stringify(records)],
    );
    if (answer === null) throw new TermEnded();
    return answer;
  }
}

function recordOf({ batch: { topic, hex, attempts }, stored, failure }: Outcome): object {
  const sent = keysOf(stored);
  if (failure === undefined) return { topic, hex, sent };
  const { type, error, rows } = failure;
  return {
    topic,
    hex,
    sent,
    failure: {
      type,
      code: error.code,
      reason: toBase64(reasonOf(error.message)),
      rows: keysOf(rows),
      attempts: attempts + 1,
    },
    pause: Math.min(FIRST_RETRY_MILLISECONDS * 2 ** attempts, RETRY_MILLISECONDS_MAX),
  };
}
