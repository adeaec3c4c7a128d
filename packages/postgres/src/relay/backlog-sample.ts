/** Finds what waits in an outbox, at a cost that does not depend on the number of its rows. */
import type { OutboxBacklog } from '@seriatim/protocol';
import { type Queryable, queryJson } from '../database.ts';
import { fromBase64 } from '../outbox/row-codec.ts';
import { sameGroup, type TableNames } from '../sql/table-names.ts';
import type { GroupKey } from './batch.ts';

const SAMPLE_GROUPS = 1_000;
/** The limit of a report. */
const STOPS_MAX = 3;

const waited = (time: string): string =>
  `greatest(0, ceil(1000 * extract(epoch from clock_timestamp() - ${time})))`;

/**
 * No index has the age of the rows. So this reads the first message of some groups: those at the
 * start of the table, those that are stopped, and those after `cursor`, which the relay has not
 * visited for the longest time. The figures are lower bounds.
 */
export async function sampleBacklog(
  database: Queryable,
  { messages, groups }: TableNames,
  cursor: GroupKey | null,
): Promise<OutboxBacklog> {
  const { oldestMs, stops } = await queryJson<OutboxBacklog>(
    database,
    `with recursive seriatim_heads (topic, message_group, added_at, steps) as (
       select topic collate "C", decode(hex, 'hex'), null::timestamptz, 0
       from (values ('', '') union values ($1::text, $2::text)) as starts (topic, hex)
       union all
       select head.*, h.steps + 1 from seriatim_heads h, lateral (
         select topic, message_group, added_at from ${messages} m
         where (m.topic, m.message_group) > (h.topic, h.message_group) order by 1, 2, m.number limit 1
       ) head where h.steps < ${SAMPLE_GROUPS}
     ), seriatim_stops as (
       select distinct on (g.topic) g.*, head.added_at, count(*) over (partition by g.topic) as stopped
       from (
         select topic, message_group, failure from ${groups}
         where failure is not null limit ${SAMPLE_GROUPS}
       ) g, lateral (
         select added_at from ${messages} m where ${sameGroup('m', 'g')} order by m.number limit 1
       ) head order by g.topic, head.added_at
     )
     select json_build_object(
       'oldestMs', ${waited('(select min(added_at) from seriatim_heads)')},
       'stops', array(
         select json_build_object(
           'topic', topic, 'group', encode(message_group, 'base64'), 'groups', stopped,
           'messageId', failure #> '{rows,0,id}', 'code', failure -> 'code', 'waitedMs', ${waited('added_at')})
         from seriatim_stops order by added_at limit ${STOPS_MAX})
     )::text as result`,
    [cursor?.topic ?? '', cursor?.hex ?? ''],
  );
  return { oldestMs, stops: stops.map((one) => ({ ...one, group: fromBase64(one.group).toString() })) };
}
