/** What an operator can see of an outbox, and do about it. */
import { argumentChecks as checks } from '@seriatim/client/internal';
import { COMMIT_DURABLY, type Queryable, queryJson } from '../database.ts';
import { rowsNamed, sameGroup } from '../sql/table-names.ts';
import type { OutboxTables } from './outbox-tables.ts';
import { fromBase64 } from './row-codec.ts';

/** What waits in an outbox. */
export interface OutboxStatus {
  /** The number of committed messages in the table. */
  readonly waiting: number;
  /** The age of the oldest one; 0 if none waits. Alert on this figure. */
  readonly oldestMilliseconds: number;
  /** True if a relay has worked on the table within the last 5 s, and has not closed. */
  readonly relayRunning: boolean;
  /** The number of groups whose last attempt has failed. */
  readonly stoppedGroups: number;
  /** Up to 100 of them. Those that wait for your decision come first. */
  readonly stopped: readonly StoppedGroup[];
}

/** A group whose next message the relay could not send. */
export interface StoppedGroup {
  /** The column `id` of that message, and the start of its header `seriatim-outbox-id`. */
  readonly id: string;
  readonly topic: string;
  readonly group: string;
  /** The code of the last error. */
  readonly code: string;
  /** Its text, for people. */
  readonly reason: string;
  /** How many attempts in a row have failed. */
  readonly attempts: number;
  /** How many messages `skip` would delete: one, or after WRITER_UNKNOWN all of that send. */
  readonly messages: number;
}

const LISTED_GROUPS_MAX = 100;

const withStopped = ({ messages, groups }: OutboxTables): string => `with seriatim_stopped as (
  select g.* from ${groups} g, lateral (select from ${messages} m where ${sameGroup('m', 'g')} limit 1) head
  where failure is not null
)`;

const listOf = (condition: string): string => `array(
  select json_build_object(
    'id', failure #> '{rows,0,id}', 'topic', topic, 'group', encode(message_group, 'base64'),
    'code', failure -> 'code', 'reason', failure -> 'reason', 'attempts', failure -> 'attempts',
    'messages', json_array_length(failure -> 'rows'))
  from seriatim_stopped where ${condition}
  order by isfinite(retry_at), topic, message_group limit ${LISTED_GROUPS_MAX})`;

const decoded = (one: StoppedGroup): StoppedGroup => ({
  ...one,
  group: fromBase64(one.group).toString(),
  reason: fromBase64(one.reason).toString(),
});

export async function readStatus(database: Queryable, tables: OutboxTables): Promise<OutboxStatus> {
  const status = await queryJson<OutboxStatus>(
    database,
    `${withStopped(tables)}
     select json_build_object(
       'waiting', count(*),
       'oldestMilliseconds', greatest(0, ceil(1000 * extract(epoch from clock_timestamp() - min(added_at)))),
       'relayRunning', exists (select from ${tables.relay} where expires_at > clock_timestamp()),
       'stoppedGroups', (select count(*) from seriatim_stopped),
       'stopped', ${listOf('true')}
     )::text as result from ${tables.messages}`,
  );
  return { ...status, stopped: status.stopped.map(decoded) };
}

/** The groups that wait for an operator. No relay tries them again. */
export async function readUndecided(database: Queryable, tables: OutboxTables): Promise<StoppedGroup[]> {
  const text = `${withStopped(tables)} select to_json(${listOf('not isfinite(retry_at)')})::text as result`;
  return (await queryJson<StoppedGroup[]>(database, text)).map(decoded);
}

/** A mark stays unless the group waits for this decision, because its send might be under way. */
export async function resolveStopped(
  database: Queryable,
  tables: OutboxTables,
  id: string,
  action: 'retry' | 'skip',
): Promise<boolean> {
  return queryJson(
    database,
    `with seriatim_stopped as (
       select * from ${tables.groups} where failure #>> '{rows,0,id}' = $1 for update
     ), seriatim_resumed as (
       update ${tables.groups} g
       set failure = null, retry_at = null, mark = case when isfinite(g.retry_at) then g.mark end
       from seriatim_stopped s where ${sameGroup('g', 's')}
     ), skipped as (
       delete from ${tables.messages} where $2::text = 'skip' and ctid = any (array(
         select r.ctid from seriatim_stopped s, lateral (${rowsNamed(tables, 's', "s.failure -> 'rows'")}) r))
     )
     select exists (select from seriatim_stopped)::text as result, ${COMMIT_DURABLY}`,
    [checks.text(id, 'id'), action],
  );
}
