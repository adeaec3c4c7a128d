import { creation } from '../sql/creation.ts';
import { functionPart, type Part, regclassOf, type Table, tableParts } from '../sql/parts.ts';
import { readStatement } from '../sql/read-statement.ts';
import { storedStatement } from '../sql/stored-statement.ts';
import { type TableNames, tableNames } from '../sql/table-names.ts';
import { markStatement, settleStatement } from '../sql/write-statements.ts';
import { OWN_SCHEMA, plainName, quotedName, quotedText } from '../tables.ts';

/** An outbox's tables, the calls of its functions, and the statement that creates them. */
export interface OutboxTables extends TableNames {
  readonly calls: Readonly<Record<'read' | 'mark' | 'settle', string>>;
  readonly sql: string;
}

/** All of this is stored data: later releases must work with it as it is. */
export function outboxTables(schema: string | undefined, table: string): OutboxTables {
  const local = tableNames(undefined, table);
  const read = storedStatement(schema, `${table}_read`, 3, readStatement(local));
  const mark = storedStatement(schema, `${table}_mark`, 4, markStatement(local));
  const settle = storedStatement(schema, `${table}_settle`, 4, settleStatement(local));
  return {
    ...tableNames(schema, table),
    calls: { read: read.call, mark: mark.call, settle: settle.call },
    sql: creation(schema, table, [
      ...tablesOf(table).flatMap(tableParts),
      ...numbering(schema, table),
      read.part,
      mark.part,
      settle.part,
    ]),
  };
}

const GROUP: Table['columns'] = {
  topic: { type: 'text', isOrdinal: true },
  message_group: { type: 'bytea' },
};

const tablesOf = (table: string): Table[] => [
  {
    name: table,
    columns: {
      ...GROUP,
      number: { type: 'bigint', isIdentity: true },
      id: { type: 'uuid', default: 'gen_random_uuid()' },
      added_at: { type: 'timestamptz', default: 'clock_timestamp()' },
      bytes: { type: 'integer' },
      key: { type: 'bytea' },
      value: { type: 'bytea' },
      headers: { type: 'json' },
      producer_timestamp: { type: 'numeric' },
    },
    primaryKey: ['topic', 'message_group', 'number'],
    storage: 'autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 1000',
  },
  {
    name: `${table}_groups`,
    columns: {
      ...GROUP,
      mark: { type: 'json', isOptional: true },
      marked_at: { type: 'timestamptz', isOptional: true },
      failure: { type: 'json', isOptional: true },
      retry_at: { type: 'timestamptz', isOptional: true },
    },
    primaryKey: ['topic', 'message_group'],
  },
  {
    name: `${table}_relay`,
    columns: {
      sole: { type: 'boolean', default: 'true' },
      holder: { type: 'text' },
      term: { type: 'bigint' },
      expires_at: { type: 'timestamptz' },
      offered: { type: 'boolean', default: 'false' },
    },
    primaryKey: ['sole'],
    check: 'sole',
  },
];

/** Numbers each row again during COMMIT, so that the numbers follow the order of commits. */
function numbering(schema: string | undefined, table: string): Part[] {
  const [name, messages] = [`${table}_number`, quotedName(undefined, table)];
  const renumber = (home: string | undefined): string =>
    `update ${quotedName(home, table)} m set number = default where m.ctid = new.ctid;`;
  const body = `
      begin
        -- The server keeps the plans of the first two statements. The third works under any search_path.
        if tg_table_schema = '${OWN_SCHEMA}' and tg_table_name = ${quotedText(table)} then
          ${renumber(OWN_SCHEMA)}
        elsif tg_relid = to_regclass(${quotedText(plainName(schema, table))}) then
          ${renumber(schema)}
        else
          execute format('update %s set number = default where ctid = $1', tg_relid::regclass)
            using new.ctid;
        end if;
        return null;
      end `;
  const trigger = `select from pg_trigger where tgrelid = ${regclassOf(table)} and tgname = 'seriatim_number'`;
  return [
    // A sequential scan would make serializable transactions conflict.
    functionPart(name, [], 'returns trigger language plpgsql set enable_seqscan = off', body),
    {
      name: `the trigger of ${plainName(undefined, table)}`,
      isPresent: `exists (${trigger} and tginitdeferred and tgenabled in ('O', 'A'))`,
      addition: `if exists (${trigger}) then drop trigger seriatim_number on ${messages}; end if;
      create constraint trigger seriatim_number after insert on ${messages}
        deferrable initially deferred for each row execute function ${quotedName(undefined, name)}();`,
    },
  ];
}
