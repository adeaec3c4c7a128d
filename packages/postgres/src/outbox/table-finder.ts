import { argumentChecks as checks } from '@seriatim/client/internal';
import { type Queryable, queryJson } from '../database.ts';
import { schemaOf, type TableOptions } from '../tables.ts';
import { type OutboxTables, outboxTables } from './outbox-tables.ts';

/** Gives null if other connections might find another table. A role changes `$user` in the path. */
const CERTAIN_SCHEMA = `select case
    when current_user = session_user
      and (select setting = reset_val from pg_catalog.pg_settings where name = 'search_path')
      or not exists (select from pg_catalog.pg_class o where o.relname = c.relname and o.oid <> c.oid)
    then to_json(n.nspname)::text end as result
  from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = c.relnamespace
  where c.oid = $1::text::regclass`;

/** Finds an outbox's schema once, so that no `search_path` can separate `add` from the relay. */
export class TableFinder {
  /** The tables as the options name them. */
  readonly named: OutboxTables;
  /** The tables with their schema. */
  found: OutboxTables | undefined;
  readonly #table: string | undefined;

  constructor(options: TableOptions) {
    this.named = outboxTables(options);
    this.found = options.schema === undefined ? undefined : this.named;
    this.#table = options.table;
  }

  async ensure(database: Queryable): Promise<void> {
    const { sql, messages } = this.found ?? this.named;
    await database.query(sql, []);
    this.#keep(await schemaOf(database, messages));
  }

  /** A transaction must ask on its own connection, because the pool might have no free one. */
  async find(connection: Queryable): Promise<OutboxTables> {
    if (this.found !== undefined) return this.found;
    const { messages } = this.named;
    const schema = await queryJson<string | null>(connection, CERTAIN_SCHEMA, [messages]);
    if (schema !== null) return this.#keep(schema);
    throw checks.invalidArgument(
      'schema',
      `several schemas have a table ${messages}, and this connection has changed its search_path or role; give outbox() the option schema, or call ensure() first`,
    );
  }

  #keep(schema: string): OutboxTables {
    this.found ??= outboxTables({ schema, table: this.#table });
    return this.found;
  }
}
