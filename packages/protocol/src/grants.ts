/** A grant is a right on some topics, written as `produce:orders` or `consume:invoices-*`. */

/** `admin` includes the others. */
export const RIGHTS = ['produce', 'consume', 'resolve', 'admin'] as const;
export type Right = (typeof RIGHTS)[number];

/** Pattern of a grant. */
export const GRANT: RegExp = new RegExp(`^(?:${RIGHTS.join('|')}):(?:[A-Za-z0-9._-]{1,128}\\*?|\\*)$`);

/** What a call needs: one of the rights, on a topic. */
export interface Need {
  readonly rights: readonly Right[];
  /** `*`: on all topics. Null: on at least one. */
  readonly topic: string | null;
}

/** True if one of the grants meets the need. */
export function allows(grants: readonly string[], { rights, topic }: Need): boolean {
  return grants.some((grant) => {
    const [right, pattern = ''] = grant.split(':');
    if (right !== 'admin' && !rights.includes(right as Right)) return false;
    if (topic === null) return true;
    return pattern.endsWith('*') ? topic.startsWith(pattern.slice(0, -1)) : topic === pattern;
  });
}
