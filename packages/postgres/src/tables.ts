/** Names tables, and finds their schema. */
import { Buffer } from 'node:buffer';
import { argumentChecks as checks } from '@seriatim/client/internal';

/** Where a table is. Names are quoted, so their case counts, and a dot is part of the name. */
export interface TableOptions {
  /**
   * 1 to 56 bytes. An outbox also uses this name with `_groups`, `_relay`, `_number`, `_read`,
   * `_mark` and `_settle` at its end.
   * @defaultValue `seriatim_outbox`, or `seriatim_inbox`
   */
  readonly table?: string | undefined;
  /**
   * A schema that exists. A table in `seriatim_public` counts as one in `public`.
   * @defaultValue the connection's `search_path` decides, but new tables go to `seriatim_public` in
   * place of `public`; an outbox keeps what it finds first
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

/** Counts as a part of `public`, but schema tools leave it alone. */
export const OWN_SCHEMA = 'seriatim_public';

/** ORMs take `$` and `?` for parameters, even between quotes. So both are written as escapes. */
const ESCAPED = /[$?\\]/g;

const escaped = (text: string, prefix: string): string =>
  text.replace(ESCAPED, (character) =>
    character === '\\' ? '\\\\' : `\\${prefix}${character.charCodeAt(0).toString(16)}`,
  );

const partsOf = (schema: string | undefined, name: string): string[] =>
  (schema === undefined ? [name] : [schema, name]).map((part) => `"${part.replaceAll('"', '""')}"`);

/** A name for people, and for `regclass`. */
export const plainName = (schema: string | undefined, name: string): string =>
  partsOf(schema, name).join('.');

/** A name for a statement. */
export const quotedName = (schema: string | undefined, name: string): string =>
  partsOf(schema, name)
    .map((part) => (part.search(ESCAPED) < 0 ? part : `U&${escaped(part, '00')}`))
    .join('.');

/** A string constant. It depends on no setting of the server. */
export const quotedText = (text: string): string =>
  `${text.search(ESCAPED) < 0 ? '' : 'E'}'${escaped(text, 'x').replaceAll("'", "''")}'`;

/** Whether the option `schema` leaves no doubt, so that no statement has to find the table. */
export const isExact = (schema: string | undefined): schema is string =>
  schema !== undefined && schema !== 'public';

/** An expression for the schema in which a connection finds `table`. It is null if there is none. */
export function schemaSql(schema: string | undefined, table: string): string {
  if (isExact(schema)) return `${quotedText(schema)}::text`;
  const path = schema === undefined ? 'current_schemas(false)::text[]' : "array['public']";
  // The subquery forces one look-up for each schema, because each tenant might have such a table.
  return `(select candidate from unnest(${path}) with ordinality as path (entry, place),
      unnest(array[entry, case entry when 'public' then '${OWN_SCHEMA}' end]) as candidate
    where (select true from pg_catalog.pg_class
      where relname = ${quotedText(table)} and relnamespace = to_regnamespace(quote_ident(candidate)))
    order by place, candidate <> entry limit 1)`;
}
