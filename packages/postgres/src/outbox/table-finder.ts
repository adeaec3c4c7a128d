import { argumentChecks as checks } from '@seriatim/client/internal';
import { type Queryable, queryJson } from '../database.ts';
import { create } from '../sql/creation.ts';
import { isExact, plainName, schemaSql, type TableOptions } from '../tables.ts';
import { type OutboxTables, outboxTables } from './outbox-tables.ts';

/** False if other connections might find another table `$2`. A role changes `$user` in the path. */
const IS_CERTAIN = `current_user = session_user
    and (select setting = reset_val from pg_catalog.pg_settings where name = 'search_path')
  or (select count(*) = 1 from pg_catalog.pg_class where relname = $2::text::name)`;

/** Finds an outbox's schema once, so that no `search_path` can separate `add` from the relay. */
export class TableFinder {
  /** The tables as the options name them. */
  readonly named: OutboxTables;
  /** The tables with their schema. */
  found: OutboxTables | undefined;
  readonly #schema: string | undefined;
  readonly #table: string;

  constructor({ schema, table = 'seriatim_outbox' }: TableOptions) {
    this.named = outboxTables(schema, table);
    this.found = isExact(schema) ? this.named : undefined;
    this.#schema = schema;
    this.#table = table;
  }

  async ensure(database: Queryable): Promise<void> {
    await create(database, (this.found ?? this.named).sql);
    if (this.found === undefined) this.#keep((await this.#lookUp(database)).schema);
  }

  /** A transaction must ask on its own connection, because the pool might have no free one. */
  async find(connection: Queryable): Promise<OutboxTables> {
    if (this.found !== undefined) return this.found;
    const { schema, isCertain } = await this.#lookUp(connection);
    if (isCertain || this.#schema !== undefined) return this.#keep(schema);
    throw checks.invalidArgument(
      'schema',
      `several schemas have a table ${plainName(undefined, this.#table)}, and this connection has changed its search_path or role; give outbox() the option schema, or call ensure() first`,
    );
  }

  /** Without a table, the cast gives the server's usual error. */
  #lookUp(connection: Queryable): Promise<{ schema: string; isCertain: boolean }> {
    return queryJson(
      connection,
      `select json_build_object(
         'schema', coalesce(${schemaSql(this.#schema, this.#table)}, (
           select nspname::text from pg_catalog.pg_class c
           join pg_catalog.pg_namespace n on n.oid = relnamespace where c.oid = (select $1::text::regclass))),
         'isCertain', ${IS_CERTAIN})::text as result`,
      [plainName(this.#schema, this.#table), this.#table],
    );
  }

  #keep(schema: string): OutboxTables {
    this.found ??= outboxTables(schema, this.#table);
    return this.found;
  }
}
