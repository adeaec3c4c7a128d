import { quotedName, quotedText } from '../tables.ts';
import { functionPart, type Part } from './parts.ts';

export interface StoredStatement {
  readonly part: Part;
  /** An expression with the statement's parameters and result. It works only with a schema. */
  readonly call: string;
}

/**
 * Puts a statement into a function, so that each session plans it once, also behind a pooler.
 * Its parameters and its result are text.
 *
 * A plan for an empty table must also serve a backlog, so it has to follow the indexes. The
 * statement names no schema, and each call passes one. So a schema can be copied or renamed.
 */
export function storedStatement(
  schema: string | undefined,
  name: string,
  parameterCount: number,
  statement: string,
): StoredStatement {
  const parameters = Array.from({ length: parameterCount }, (_, index) => `$${index + 1}::text`);
  const body = `
      declare
        seriatim_path text := set_config('search_path', quote_ident(seriatim_schema) || ', pg_temp', true);
        seriatim_result text;
      begin ${statement} into seriatim_result;
        return seriatim_result;
      end `;
  return {
    part: functionPart(
      name,
      [...Array<string>(parameterCount).fill('text'), 'seriatim_schema text'],
      `returns text language plpgsql set search_path = '' set plan_cache_mode = force_generic_plan
        set enable_seqscan = off set enable_bitmapscan = off set jit = off`,
      body,
    ),
    call: `${quotedName(schema, name)}(${parameters.join(', ')}, ${quotedText(schema ?? '')})`,
  };
}
