import { reasonOf } from '@seriatim/client/internal';
import { COMMIT_DURABLY, queryJson, transactionIdOf } from '../database.ts';
import type { OutboxTables } from '../outbox/outbox-tables.ts';
import { toBase64 } from '../outbox/row-codec.ts';
import { sameGroup } from '../sql/table-names.ts';
import { IS_HELD, PRODUCER_NAME, withLease } from '../sql/write-statements.ts';
import { type Batch, keyOf, keysOf, type Mark, type Outcome } from './batch.ts';
import { insideTransaction, type RelayConnection } from './relay-connection.ts';
import { TermEnded } from './term-ended.ts';

const EXPIRY = "clock_timestamp() + interval '5 seconds'";
const FIRST_RETRY_MILLISECONDS = 100;
const RETRY_MILLISECONDS_MAX = 10_000;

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
      this.#tables.calls.mark,
      marks.map(({ batch: { topic, hex }, mark }, place) => ({ topic, hex, mark, place })),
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
    await this.#write(this.#tables.calls.settle, outcomes.map(recordOf));
  }

  /** Forgets the groups whose last rows an operator has removed. */
  async forgetEmptyGroups(): Promise<void> {
    const { messages, groups } = this.#tables;
    await this.#database.query(
      `${withLease(this.#tables)}
       delete from ${groups} g where exists (select from seriatim_lease)
         and not exists (select from ${messages} m where ${sameGroup('m', 'g')} offset 0)`,
      this.#token,
    );
  }

  async #update(assignments: string): Promise<void> {
    const text = `with changed as (update ${this.#tables.relay} l set ${assignments} where ${IS_HELD} returning 1)
      select exists (select from changed)::text as result`;
    if (!(await queryJson<boolean>(this.#database, text, this.#token))) throw new TermEnded();
  }

  async #write<Result>(call: string, records: readonly object[]): Promise<Result> {
    const answer = await queryJson<Result | null>(
      this.#database,
      `select ${call} as result, ${COMMIT_DURABLY}`,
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
