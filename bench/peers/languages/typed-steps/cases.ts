/** The states with which the groups begin. Each program has one type for all of them. */

export const DEFAULT_CASES = ['100B', '100B-unknown', '20kB', '20kB-unknown'] as const;
/** With `-top`, only the account has an unknown field. Clients that lose those in lists keep it. */
export const CASES = [...DEFAULT_CASES, '100B-top', '20kB-top'] as const;
export type Case = (typeof CASES)[number];

/** The entries of the list, and of the map, in a state of 20 kB. */
const LARGE_ENTRIES = 360;

export const hasUnknownFields = (name: Case): boolean => name.includes('-');

/** Unknown fields add to the size. With `-unknown`, the account and each of its records have one. */
export function firstStateOf(name: Case): object {
  const length = name.startsWith('20kB') ? LARGE_ENTRIES : 1;
  const ids = Array.from({ length }, (_, index) => String(index).padStart(3, '0'));
  const unknown = name.endsWith('-unknown') ? { frozen: false } : {};
  return {
    cents: 0,
    owner: { name: 'Ann', ...unknown },
    limits: Object.fromEntries(ids.map((id) => [`day${id}`, 500])),
    lines: ids.map((id, index) => ({ id: `l${id}`, item: `tea${id}`, cents: 100 + index, ...unknown })),
    ...(hasUnknownFields(name) && { frozen: false }),
  };
}
