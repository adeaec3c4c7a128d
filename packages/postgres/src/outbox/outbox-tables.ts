import { readStatement } from '../sql/read-statement.ts';
import { storedStatement } from '../sql/stored-statement.ts';
import { type TableNames, tableNames } from '../sql/table-names.ts';
import { markStatement, settleStatement } from '../sql/write-statements.ts';
import { creation, quotedName, quotedText, type TableOptions } from '../tables.ts';

/** An outbox's tables, the calls of its functions, and the statement that creates them. */
export interface OutboxTables extends TableNames {
  readonly calls: Readonly<Record<'read' | 'mark' | 'settle', string>>;
  readonly sql: string;
}

/** All of this is stored data: later releases must work with it as it is. */
export function outboxTables({ schema, table = 'seriatim_outbox' }: TableOptions): OutboxTables {
  const { messages, groups, relay } = tableNames(schema, table);
  const local = tableNames(undefined, table);
  const read = storedStatement(schema, `${table}_read`, 3, readStatement(local));
  const mark = storedStatement(schema, `${table}_mark`, 4, markStatement(local));
  const settle = storedStatement(schema, `${table}_settle`, 4, settleStatement(local));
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
        deferrable initially deferred for each row execute function ${number}();
      ${read.definition}${mark.definition}${settle.definition}`;
  return {
    messages,
    groups,
    relay,
    calls: { read: read.call, mark: mark.call, settle: settle.call },
    sql: creation(messages, 'message_group, number, added_at', definitions),
  };
}
