/** The parts of an outbox or an inbox. Their statements name no schema: `creation` sets the path. */
import { OWN_SCHEMA, plainName, quotedName, quotedText } from '../tables.ts';

export interface Part {
  /** For the error message. */
  readonly name: string;
  /** A condition. It needs no right, and may rely on the parts before it. */
  readonly isPresent: string;
  /** Statements of PL/pgSQL that add the part, or raise an error. */
  readonly addition: string;
}

export interface Table {
  readonly name: string;
  readonly columns: Readonly<Record<string, Column>>;
  readonly primaryKey: readonly string[];
  /** Columns that have an index of their own. */
  readonly indexed?: readonly string[];
  readonly check?: string;
  /** Storage parameters of a new table. An operator may change them. */
  readonly storage?: string;
}

interface Column {
  readonly type: string;
  readonly isOptional?: true;
  /** Sorts by bytes, whatever the database's locale is. */
  readonly isOrdinal?: true;
  readonly isIdentity?: true;
  readonly default?: string;
}

export const regclassOf = (table: string): string =>
  `to_regclass(${quotedText(plainName(undefined, table))})`;

const hasColumn = (table: Table, condition: string): string =>
  `exists (select from pg_attribute where attrelid = ${regclassOf(table.name)} and ${condition})`;

/** A new table gets its constraints and defaults in the same way as one that has lost them. */
export function tableParts(table: Table): Part[] {
  const [name, shown] = [quotedName(undefined, table.name), plainName(undefined, table.name)];
  const columns = Object.entries(table.columns);
  const required = columns.filter(([, { isOptional }]) => !isOptional).map(([column]) => column);
  const typed = columns.map(([column, { type }]) => `${column} ${type}`).join(', ');
  const types = columns.map(([column, { type }]) => `('${column}', '${type}'::regtype)`).join(', ');
  return [
    {
      name: `the table ${shown}`,
      isPresent: `${regclassOf(table.name)} is not null`,
      addition: `create table ${name} (${typed})${table.storage ? ` with (${table.storage})` : ''};`,
    },
    {
      // The table is somebody else's, or its data is lost.
      name: `the table ${shown}`,
      isPresent: `(select count(*) = ${columns.length} from pg_attribute
        where attrelid = ${regclassOf(table.name)} and (attname, atttypid) in (${types}))`,
      addition: `raise undefined_column using
        message = 'it already exists, but one of these columns does not exist or has another type: ${typed}';`,
    },
    {
      name: `the NOT NULL constraints of ${shown}`,
      isPresent: `not ${hasColumn(table, `attname = any ('{${required}}') and not attnotnull`)}`,
      addition: `alter table ${name} ${required.map((column) => `alter ${column} set not null`).join(', ')};`,
    },
    ...columns.flatMap(([column, definition]) => columnParts(table, column, definition)),
    {
      name: `the primary key of ${shown}`,
      isPresent: hasIndex(table, table.primaryKey, 'indisunique and indimmediate'),
      addition: `alter table ${name} add primary key (${table.primaryKey.join(', ')});`,
    },
    ...(table.indexed ?? []).map((column) => ({
      name: `the index on ${column} of ${shown}`,
      isPresent: hasIndex(table, [column], 'true'),
      addition: `create index on ${name} (${column});`,
    })),
    ...(table.check === undefined ? [] : [table.check]).map((check) => ({
      name: `the check of ${shown}`,
      isPresent: `exists (select from pg_constraint where conrelid = ${regclassOf(table.name)} and contype = 'c')`,
      addition: `alter table ${name} add check (${check});`,
    })),
    reservation(table.name),
  ];
}

function columnParts(table: Table, column: string, definition: Column): Part[] {
  const [name, shown] = [quotedName(undefined, table.name), plainName(undefined, table.name)];
  const part = (what: string, condition: string, change: string): Part => ({
    name: `the ${what} of the column ${column} of ${shown}`,
    isPresent: hasColumn(table, `attname = '${column}' and ${condition}`),
    addition: `alter table ${name} alter ${column} ${change};`,
  });
  const parts: Part[] = [];
  if (definition.isOrdinal)
    parts.push(part('collation', `attcollation = '"C"'::regcollation`, 'type text collate "C"'));
  if (definition.default !== undefined)
    parts.push(part('default', 'atthasdef', `set default ${definition.default}`));
  if (definition.isIdentity) {
    // New rows must come after those that wait.
    const sequence = `pg_get_serial_sequence(${quotedText(shown)}, '${column}')`;
    const change = `add generated always as identity;
      perform setval(${sequence}, max(m.${column})) from ${name} m`;
    parts.push(part('sequence', "(attidentity <> '' or atthasdef)", change));
  }
  return parts;
}

const hasIndex = (table: Table, columns: readonly string[], condition: string): string =>
  `exists (select from pg_index where indrelid = ${regclassOf(table.name)}
        and indisvalid and indpred is null and ${condition} and '{${columns}}' = array(
          select attname::text from generate_series(0, indnkeyatts - 1) as place
          join pg_attribute on attrelid = indrelid and attnum = indkey[place] order by place))`;

/**
 * A table in our own schema keeps its name in `public` taken, by a domain. So a program that looks
 * only there can't create a second table, and DROP TABLE needs CASCADE.
 */
const reservation = (table: string): Part => ({
  name: `the domain ${plainName('public', table)}`,
  isPresent: `current_schema() <> '${OWN_SCHEMA}' or not exists (
        select from pg_namespace n where nspname = 'public' and has_schema_privilege(n.oid, 'create')
          and not exists (select from pg_type where typnamespace = n.oid and typname = ${quotedText(table)}))`,
  addition: `create domain ${quotedName('public', table)} as ${quotedName(OWN_SCHEMA, table)};`,
});

/** Each of `parameters` ends with its type. */
export function functionPart(
  name: string,
  parameters: readonly string[],
  properties: string,
  body: string,
): Part {
  const signature = `${plainName(undefined, name)}(${parameters.map((one) => one.split(' ').at(-1))})`;
  return {
    name: `the function ${signature}`,
    isPresent: `to_regprocedure(${quotedText(signature)}) is not null`,
    addition: `create function ${quotedName(undefined, name)}(${parameters.join(', ')})
        ${properties} as ${quotedText(body)};`,
  };
}
