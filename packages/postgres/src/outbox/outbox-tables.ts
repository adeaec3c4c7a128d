import { creation, quotedName, quotedText, type TableOptions } from '../tables.ts';

/** The quoted names of an outbox's tables, and the statement that creates them. */
export interface OutboxTables {
  /** The messages that wait. */
  readonly messages: string;
  /** The groups that have a send under way, or whose last attempt has failed. */
  readonly groups: string;
  /** One row: the lease of the relay that sends. */
  readonly relay: string;
  readonly sql: string;
}

/** These tables are stored data: later releases must work with them as they are. */
export function outboxTables({ schema, table = 'seriatim_outbox' }: TableOptions): OutboxTables {
  const messages = quotedName(schema, table);
  const groups = quotedName(schema, `${table}_groups`);
  const relay = quotedName(schema, `${table}_relay`);
  const number = quotedName(schema, `${table}_number`);
  const definitions = `
      create table ${messages} (
        topic text collate "C" not null,
        message_group bytea not null,
        number bigint generated always as identity,
        id uuid not null default gen_random_uuid(),
        added_at timestamptz not null default clock_timestamp(),
        bytes integer not null,
        key bytea not null,
        value bytea not null,
        headers json not null,
        producer_timestamp numeric not null,
        primary key (topic, message_group, number)
      ) with (autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 1000);
      create table ${groups} (
        topic text collate "C" not null,
        message_group bytea not null,
        mark json,
        marked_at timestamptz,
        failure json,
        retry_at timestamptz,
        primary key (topic, message_group)
      );
      create table ${relay} (
        sole boolean primary key default true check (sole),
        holder text not null,
        term bigint not null,
        expires_at timestamptz not null,
        offered boolean not null default false
      );
      -- Numbers each row again during COMMIT, so that the numbers follow the order of commits.
      -- A sequential scan would make serializable transactions conflict.
      create or replace function ${number}() returns trigger
      language plpgsql set enable_seqscan = off as ${quotedText(`
      begin
        -- The server keeps the first statement's plan. The second works under any search_path.
        if tg_relid = to_regclass(${quotedText(messages)}) then
          update ${messages} m set number = default where m.ctid = new.ctid;
        else
          execute format('update %s set number = default where ctid = $1', tg_relid::regclass)
            using new.ctid;
        end if;
        return null;
      end `)};
      create constraint trigger seriatim_number after insert on ${messages}
        deferrable initially deferred for each row execute function ${number}();`;
  return { messages, groups, relay, sql: creation(messages, 'message_group, number, added_at', definitions) };
}

/** A condition: the two relations have the same topic and group. */
export const sameGroup = (one: string, other: string): string =>
  `${one}.topic = ${other}.topic and ${one}.message_group = ${other}.message_group`;

/**
 * A query for the `ctid` of each row of `group` that the JSON array `keys` names. `offset 0` forces
 * one look-up for each key, because the statistics of a queue are often far from the truth. The
 * limit only lowers the estimated cost, so that the server does not compile each statement.
 */
export const rowsNamed = ({ messages }: OutboxTables, group: string, keys: string): string => `
  select found.ctid from json_to_recordset(${keys}) as named (number bigint, id uuid), lateral (
    select ctid from ${messages} m
    where ${sameGroup('m', group)} and m.number = named.number and m.id = named.id offset 0
  ) found limit (select null::integer)`;
