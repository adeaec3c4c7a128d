/** What the workers and the programs that check them have in common. */
import { createHash } from 'node:crypto';
import { z } from 'zod';

export const ACCOUNTS = 1_000;
export const OPENING_CENTS = 1_000;
export const SUBSCRIPTION = 'ledger';

/** A transfer goes to the account that pays. If that can pay, it emits a credit to `other`. */
export const Entry = z.object({
  type: z.enum(['transfer', 'credit']),
  id: z.number(),
  other: z.string(),
  cents: z.number(),
});
export type Entry = z.output<typeof Entry>;

/** The digest depends on all entries and their order, so two mistakes don't cancel each other. */
export const Account = z.object({ cents: z.number(), entries: z.number(), digest: z.number() });
export type Account = z.output<typeof Account>;

export const OPENED: Account = { cents: OPENING_CENTS, entries: 0, digest: 0 };

export const nameOf = (number: number): string => `account-${number}`;

export const digestWith = (digest: number, id: number): number => (Math.imul(digest, 31) + id + 1) >>> 0;

/** The same number always gives the same transfer. Some accounts pay to themselves. */
export function transferOf(id: number): { group: string; value: Entry } {
  const bytes = createHash('sha256').update(`${id}`).digest();
  const draw = (at: number, count: number): number => bytes.readUInt32LE(4 * at) % count;
  return {
    group: nameOf(draw(0, ACCOUNTS)),
    value: { type: 'transfer', id, other: nameOf(draw(1, ACCOUNTS)), cents: 1 + draw(2, 200) },
  };
}

export const SMALL_STATE_BYTES = 100;
export const LARGE_STATE_BYTES = 4_096;

/** A group's state after so many steps. It begins with their number, and can't be compressed. */
export function largeState(group: string, steps: number): Buffer {
  const state = createHash('shake128', { outputLength: LARGE_STATE_BYTES })
    .update(`${group} ${steps}`)
    .digest();
  state.writeUInt32LE(steps);
  return state;
}
