import { type Queryable, queryJson } from '../database.ts';
import { create, creation } from '../sql/creation.ts';
import { tableParts } from '../sql/parts.ts';
import { isExact, plainName, quotedName, schemaSql, type TableOptions } from '../tables.ts';

/**
 * Creates an inbox's table, and finds it. It keeps nothing: each transaction's `search_path` chooses
 * the table, so that a message's row stays with the tenant that has handled it.
 */
export class InboxTable {
  /** For people. */
  readonly name: string;
  readonly sql: string;
  /** An expression for the argument of {@link at}. It saves the statement of {@link find}. */
  readonly schemaSql: string;
  readonly #schema: string | undefined;
  readonly #table: string;

  constructor({ schema, table = 'seriatim_inbox' }: TableOptions) {
    this.name = plainName(schema, table);
    this.schemaSql = schemaSql(schema, table);
    this.#schema = schema;
    this.#table = table;
    // This is stored data: later releases must work with it as it is.
    const parts = tableParts({
      name: table,
      columns: {
        subscription: { type: 'text', isOrdinal: true },
        message_id: { type: 'uuid' },
        expires_at: { type: 'timestamptz' },
      },
      primaryKey: ['subscription', 'message_id'],
      indexed: ['expires_at'],
    });
    this.sql = creation(schema, table, parts);
  }

  ensure(database: Queryable): Promise<void> {
    return create(database, this.sql);
  }

  /** The table's name for a statement on `connection`. */
  async find(connection: Queryable): Promise<string> {
    if (isExact(this.#schema)) return this.at(this.#schema);
    return this.at(await queryJson(connection, `select to_json(${this.schemaSql})::text as result`));
  }

  /** If there is no table, a statement with this name gives the server's usual error. */
  at(schema: string | null): string {
    return quotedName(schema ?? this.#schema, this.#table);
  }
}
