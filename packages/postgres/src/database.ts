/** Runs statements. Parameters and results are text, so a driver's type parsers don't matter. */
import type { EventEmitter } from 'node:events';
import type { SeriatimError } from '@seriatim/client';
import { argumentChecks as checks } from '@seriatim/client/internal';

/** A pool or a connection of `pg`, or your adapter for another driver. */
export interface Queryable {
  /** Runs one statement with parameters `$1`, `$2`, …. Resolves with `{ rows }` or the rows. */
  query(text: string, values: string[]): PromiseLike<unknown>;
}

export const queryable: checks.Check<Queryable> = checks.accepting(
  'an object with query(text, values)',
  (value) => checks.hasMethods(value, 'query'),
);

/** An expression that makes its transaction wait for the disk, and for synchronous standbys. */
export const COMMIT_DURABLY = `case when current_setting('synchronous_commit') in ('off', 'local')
  then set_config('synchronous_commit', 'on', true) end`;

export const TRANSACTION_ID = 'pg_current_xact_id()::text';

/** Runs a statement that gives one row, whose column `result` has JSON as text. */
export async function queryJson<Result>(
  database: Queryable,
  text: string,
  values: string[] = [],
): Promise<Result> {
  return jsonOf(await database.query(text, values));
}

export function jsonOf<Result>(answer: unknown): Result {
  const rows = Array.isArray(answer)
    ? answer
    : (answer as { rows?: { result?: unknown }[] } | undefined)?.rows;
  const result: unknown = rows?.[0]?.result;
  if (result === undefined)
    throw checks.invalidArgument('query', 'it must resolve with { rows }, where each row is an object');
  return JSON.parse(String(result)) as Result;
}

/** Outside a transaction, each statement has another id. So a write can demand this one. */
export const transactionIdOf = (connection: Queryable): Promise<string> =>
  queryJson(connection, `select to_json(${TRANSACTION_ID})::text as result`);

export const noTransaction = (): SeriatimError =>
  checks.invalidArgument(
    'transaction',
    'it is not open, so nothing was written; pass the connection that has run BEGIN, not a pool, and await this call before COMMIT',
  );

export const isPool = (database: object): boolean =>
  checks.hasMethods(database, 'connect', 'on') && 'totalCount' in database;

/**
 * A broken connection of `pg` ends the process if nobody listens: to the pool while it is idle, and
 * to the connection while it is checked out. Its queries fail anyway, and the pool replaces it.
 */
export function surviveRestarts(database: object): void {
  const pool = database as EventEmitter;
  if (!isPool(pool) || pool.listeners('acquire').includes(ignoreErrors)) return;
  ignoreErrors(pool);
  pool.on('acquire', ignoreErrors);
}

const ignore = (): void => {};

function ignoreErrors(emitter: EventEmitter): void {
  if (!emitter.listeners('error').includes(ignore)) emitter.on('error', ignore);
}
