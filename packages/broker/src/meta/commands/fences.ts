import type { MetaTables } from '../meta-tables.ts';

export function fenceAttempts(
  tables: MetaTables,
  { ids }: { readonly ids: readonly string[] },
): { readonly type: 'done' } {
  tables.fences.add(ids);
  return { type: 'done' };
}
