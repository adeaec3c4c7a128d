import type { Queryable } from '../database.ts';
import { OWN_SCHEMA, plainName, quotedName, quotedText, schemaSql } from '../tables.ts';
import type { Part } from './parts.ts';

const GRANTEE = "case grantee when 0 then 'public' else grantee::regrole::text end";

/** Turns to our own schema if the role may. That gets the rights of `public`, and its defaults. */
const USE_OWN_SCHEMA = `
      if seriatim_schema in ('public', '${OWN_SCHEMA}') then
        if to_regnamespace('${OWN_SCHEMA}') is null and has_database_privilege(current_database(), 'create') then
          create schema ${OWN_SCHEMA};
          for seriatim_grant in
            select format('grant %s on schema ${OWN_SCHEMA} to %s', privilege_type, ${GRANTEE})
            from pg_catalog.pg_namespace, aclexplode(nspacl) where nspname = 'public'
          loop execute seriatim_grant; end loop;
        end if;
        if has_schema_privilege(to_regnamespace('${OWN_SCHEMA}'), 'create') then
          seriatim_schema := '${OWN_SCHEMA}';
          for seriatim_grant in
            select format('alter default privileges in schema ${OWN_SCHEMA} grant %s on %s to %s',
              privilege_type, case defaclobjtype when 'r' then 'tables' else 'functions' end, ${GRANTEE})
            from pg_catalog.pg_default_acl, aclexplode(defaclacl)
            where defaclnamespace = to_regnamespace('public') and defaclobjtype in ('r', 'f')
              and pg_get_userbyid(defaclrole) = current_user
          loop execute seriatim_grant; end loop;
        end if;
      end if;`;

/**
 * One statement that adds the missing `parts` beside `table`, or fails and changes nothing. Its
 * first pass only looks. So if all parts are there, it takes no lock, and needs no right to create.
 */
export function creation(schema: string | undefined, table: string, parts: readonly Part[]): string {
  const additions = parts.map(
    ({ name, isPresent, addition }) => `
    if not (${isPresent}) then
      continue when seriatim_pass = 1;
      seriatim_part := ${quotedText(name)};
      ${addition}
    end if;`,
  );
  return `do ${quotedText(`
declare
  seriatim_path text := current_setting('search_path');
  seriatim_part text := ${quotedText(`the table ${plainName(schema, table)}`)};
  seriatim_schema text;
  seriatim_grant text;
begin
  for seriatim_pass in 1..2 loop
    if seriatim_pass = 2 then
      perform set_config('search_path', seriatim_path, true);
      perform pg_advisory_xact_lock(hashtextextended('seriatim: create tables', 0));
      -- With a new table lock, the session learns what others have created while it waited.
      perform from pg_catalog.pg_am limit 0;
    end if;
    seriatim_schema := ${schemaSql(schema, table)};
    if to_regnamespace(quote_ident(seriatim_schema)) is null then
      continue when seriatim_pass = 1;
      seriatim_schema := ${schema === undefined ? 'current_schema()' : quotedText(schema)};${schema === 'public' ? '' : USE_OWN_SCHEMA}
    end if;
    perform set_config('search_path', concat_ws(', ', quote_ident(seriatim_schema), 'pg_temp'), true)
      where has_schema_privilege(to_regnamespace(quote_ident(seriatim_schema)), 'usage');
    if (current_schema() = seriatim_schema) is not true then
      raise invalid_schema_name using message = format('the schema %I does not exist, or this role may not use it',
        coalesce(seriatim_schema, seriatim_path));
    end if;${additions.join('')}
    exit;
  end loop;
  seriatim_part := null;
  perform from ${quotedName(undefined, table)} limit 0;
  perform set_config('search_path', seriatim_path, true);
exception when others then
  if seriatim_part is null then raise; end if;
  raise using errcode = sqlstate, message = format('can''t create %s: %s', seriatim_part, sqlerrm);
end
`)};`;
}

/** Runs that statement. Above READ COMMITTED, only a second run sees what another has just created. */
export async function create(database: Queryable, sql: string): Promise<void> {
  const run = async (): Promise<unknown> => database.query(sql, []);
  await run().catch((error) => run().catch(() => Promise.reject(error)));
}
