/** Tells an outbox from all others, also after a restart or a fail-over of its server. */
import { type Queryable, queryJson } from '../database.ts';
import type { TableNames } from '../sql/table-names.ts';

export interface OutboxIdentity {
  /** The database, the schema and the table. */
  readonly name: string;
  /** It stands for the server. The cluster shows only a hash of it. */
  readonly key: string;
}

const MAY_READ_CONTROL = `select has_function_privilege('pg_catalog.pg_control_system()', 'execute')::text as result`;
/** A physical standby has the identifier of its primary. Everybody may read it by default. */
const SYSTEM_IDENTIFIER = '(select system_identifier::text from pg_catalog.pg_control_system())';
/** A standby has these too. Two servers that were set up in the same steps can share them. */
const OBJECT_IDS = `concat_ws('-', c.oid, (select oid from pg_catalog.pg_database where datname = current_database()))`;

export async function identifyOutbox(database: Queryable, { messages }: TableNames): Promise<OutboxIdentity> {
  const key = (await queryJson<boolean>(database, MAY_READ_CONTROL)) ? SYSTEM_IDENTIFIER : OBJECT_IDS;
  return queryJson(
    database,
    `select json_build_object(
       'name', format('%I.%I.%I', current_database(), n.nspname, c.relname), 'key', ${key})::text as result
     from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = c.relnamespace
     where c.reltype = pg_typeof(null::${messages})`,
  );
}
