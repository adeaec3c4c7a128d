/** Asks the server what has become of a statement, and ends sessions. */
import { randomUUID } from 'node:crypto';
import { type Queryable, queryJson } from '../database.ts';

/**
 * Finds a session. A process id alone would not do: a pooler hands the process to other clients,
 * and after a fail-over, it belongs to a stranger.
 */
export interface Trace {
  /** The comment in front of this package's statements, from {@link newTag}. */
  readonly tag: string;
  /** The open transaction, from {@link TRANSACTION_KEY}. It finds a handler's statements. */
  readonly transaction?: string | undefined;
  /** The process, according to the driver. */
  readonly pid?: number | null | undefined;
}

/** `replicating`: it has committed, and waits for a standby. `idle`: it waits for the client. */
export type Activity = 'running' | 'replicating' | 'idle' | 'absent';

export const newTag = (): string => `/* seriatim ${randomUUID()} */ `;

const keyOf = (pid: string, id: string): string =>
  `concat_ws(' ', extract(epoch from pg_postmaster_start_time()), ${pid}, ${id})`;

export const TRANSACTION_KEY: string = keyOf('pg_backend_pid()', 'pg_current_xact_id()::xid');

const TRACES = `rows from (json_to_recordset($1::text::json) as (tag text, transaction text, pid integer))
  with ordinality as t (tag, transaction, pid, place)`;

/** Behind a pooler, an idle session still shows the last statement of a client that it has left. */
const IS_TRACED = `(${keyOf('a.pid', 'a.backend_xid')} = t.transaction
  or starts_with(a.query, t.tag) and (a.state <> 'idle' or a.pid = t.pid))`;

/** With `track_activities` off, the state is `disabled`, and the session might be at work. */
const ACTIVITIES = `select case when not pg_is_in_recovery() then to_json(array(
    select (select case
        when count(*) = 0 then 'absent'
        when bool_or(a.wait_event = 'SyncRep') then 'replicating'
        when bool_and(starts_with(a.state, 'idle') or coalesce(a.wait_event, '') = 'ClientWrite') then 'idle'
        else 'running' end
      from pg_catalog.pg_stat_activity a where ${IS_TRACED} or a.state = 'disabled' and a.pid = t.pid)
    from ${TRACES} order by place))::text end as result`;

const TERMINATE = `select count(pg_terminate_backend(a.pid))
  from pg_catalog.pg_stat_activity a join ${TRACES} on ${IS_TRACED}`;

/** Gives one activity for each trace. */
export async function readActivities(database: Queryable, traces: readonly Trace[]): Promise<Activity[]> {
  const activities = await queryJson<Activity[] | null>(database, ACTIVITIES, [JSON.stringify(traces)]);
  if (activities === null) throw new Error("a standby has answered, which can't see the primary's sessions");
  return activities;
}

export async function terminate(database: Queryable, traces: readonly Trace[]): Promise<void> {
  await database.query(TERMINATE, [JSON.stringify(traces)]);
}

/** A user may see and end its own sessions, but not under the role that a hook has set. */
export async function asLoginUser<Result>(
  connection: Queryable,
  work: () => Promise<Result>,
): Promise<Result> {
  await connection.query(
    'begin isolation level read committed; set local session authorization default; set local role none',
    [],
  );
  const result = await work();
  await connection.query('rollback', []);
  return result;
}
