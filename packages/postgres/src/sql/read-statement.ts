import { sameGroup, type TableNames } from './table-names.ts';

/** A page ends when it reaches one of these limits. One request can ask for all of its groups. */
const PAGE_GROUPS_MAX = 1_000;
const PAGE_ROWS_MAX = 4_096;
const PAGE_BYTES_MAX = 4 * 1024 * 1024;
/** Limits of one group's batch. Its first row may have any size. */
const BATCH_ROWS_MAX = 1_024;
const BATCH_BYTES_MAX = 256 * 1024;

const HAS_ROOM = `w.steps < ${PAGE_GROUPS_MAX} and w.taken < ${PAGE_ROWS_MAX} and w.bytes < ${PAGE_BYTES_MAX}`;

/**
 * Gives the page after topic `$1` and group `$2`, without the keys of the JSON object `$3`.
 *
 * UTF-8 has no byte `ff`, so that name comes after all groups of a topic. A limit that the planner
 * can't see makes it follow the index, where it might otherwise sort all rows of a large group.
 */
export const readStatement = ({ messages, groups }: TableNames): string => `
  with recursive seriatim_walk (topic, message_group, steps, taken, bytes, batch) as (
    select $1::text collate "C", decode($2, 'hex'), 0, 0::bigint, 0::bigint, null::json
    union all
    select head.topic,
      case when (select $3::text::jsonb) -> head.topic is null then head.message_group else decode('ff', 'hex') end,
      w.steps + 1, w.taken + b.taken, w.bytes + b.bytes,
      case when b.taken > 0 then json_build_object(
        'topic', head.topic, 'hex', encode(head.message_group, 'hex'), 'rows', b.contents, 'bytes', b.bytes,
        'attempts', coalesce(g.failure -> 'attempts', '0'), 'mark', g.mark,
        'markAge', 1000 * extract(epoch from clock_timestamp() - g.marked_at)) end
    from seriatim_walk w
    cross join lateral (
      select topic, message_group, number from ${messages} m
      where (m.topic, m.message_group) > (w.topic, w.message_group) order by 1, 2, 3 limit 1
    ) head
    left join lateral (select * from ${groups} s where ${sameGroup('s', 'head')} limit 1) g on true
    cross join lateral (
      select count(*) as taken, coalesce(sum(r.bytes), 0) as bytes, json_agg(json_build_object(
        'number', r.number::text, 'id', id, 'bytes', r.bytes, 'key', encode(key, 'base64'),
        'value', encode(value, 'base64'), 'headers', headers, 'timestamp', producer_timestamp
      ) order by r.number) as contents
      from (
        select *, sum(m.bytes) over (order by m.number rows unbounded preceding) as total
        from (
          select * from ${messages} m where ${sameGroup('m', 'head')} and m.number >= head.number
          order by m.number limit (select ${BATCH_ROWS_MAX})
        ) m
        limit case
          when g.retry_at > statement_timestamp() then 0
          when (select $3::text::jsonb) -> head.topic is not null then 0
          when (select $3::text::jsonb) -> (head.topic || ' ' || encode(head.message_group, 'hex')) is not null then 0
          when g.failure is not null or g.mark is not null then 1
        end
      ) r where total <= ${BATCH_BYTES_MAX} or r.number = head.number
    ) b
    where ${HAS_ROOM}
  )
  select json_build_object(
    'isDirty', pg_current_xact_id_if_assigned() is not null,
    'batches', array(select batch from seriatim_walk where batch is not null),
    'last', (select json_build_object('topic', topic, 'hex', encode(message_group, 'hex'))
             from seriatim_walk w where not (${HAS_ROOM}))
  )::text as result`;
