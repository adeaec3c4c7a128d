/** Names tables, and creates them. */
import { Buffer } from 'node:buffer';
import { argumentChecks as checks } from '@seriatim/client/internal';
import { type Queryable, queryJson } from './database.ts';

/** Where a table is. Names are quoted, so their case counts, and a dot is part of the name. */
export interface TableOptions {
  /**
   * 1 to 56 bytes. An outbox also uses this name with `_groups`, `_relay`, `_number`, `_read`,
   * `_mark` and `_settle` at its end.
   * @defaultValue `seriatim_outbox`, or `seriatim_inbox`
   */
  readonly table?: string | undefined;
  /**
   * A schema that exists.
   * @defaultValue the connection's `search_path` decides; an outbox keeps what it finds first
   */
  readonly schema?: string | undefined;
}

/** PostgreSQL cuts longer names without an error. */
const NAME_BYTES_MAX = 63;
const SUFFIX_BYTES_MAX = '_groups'.length;

const nameOf = (bytesMax: number): checks.Check<string> =>
  checks.accepting(
    `a name of 1 to ${bytesMax} bytes, without NUL`,
    (name) =>
      typeof name === 'string' &&
      name !== '' &&
      name.isWellFormed() &&
      !name.includes('\0') &&
      Buffer.byteLength(name) <= bytesMax,
  );

export const TABLE_CHECKS: checks.Checks<TableOptions> = {
  table: checks.optional(nameOf(NAME_BYTES_MAX - SUFFIX_BYTES_MAX)),
  schema: checks.optional(nameOf(NAME_BYTES_MAX)),
};

export const quotedName = (schema: string | undefined, name: string): string =>
  (schema === undefined ? [name] : [schema, name]).map((part) => `"${part.replaceAll('"', '""')}"`).join('.');

/** The schema in which `database` finds the table with this quoted name. */
export const schemaOf = (database: Queryable, table: string): Promise<string> =>
  queryJson(
    database,
    `select to_json(n.nspname)::text as result from pg_catalog.pg_class c
     join pg_catalog.pg_namespace n on n.oid = c.relnamespace where c.oid = $1::text::regclass`,
    [table],
  );

/** A string constant. Dollar quotes depend on no setting of the server. */
export function quotedText(text: string): string {
  let tag = '$text';
  while (text.includes(tag)) tag += '_';
  return `${tag}$${text}${tag}$`;
}

/**
 * One statement that runs `definitions` unless `table` exists. It then needs no right to create.
 * It fails if that table lacks `columns`, because it is somebody else's.
 */
export function creation(table: string, columns: string, definitions: string): string {
  // Another process may create the table while this one waits for the lock.
  return `do ${quotedText(`
begin
  if to_regclass(${quotedText(table)}) is null then
    perform pg_advisory_xact_lock(hashtextextended('seriatim: create tables', 0));
    begin${definitions}
    exception when duplicate_table then
      if to_regclass(${quotedText(table)}) is null then raise; end if;
    end;
  end if;
  perform ${columns} from ${table} limit 0;
end
`)};`;
}
