import type { MetaTables } from '../meta-tables.ts';

/** Needs feature level 10. */
export function fenceAttempts(
  tables: MetaTables,
  { ids }: { readonly ids: readonly string[] },
): { readonly type: 'done' } {
  tables.fences.add(ids);
  return { type: 'done' };
}
