import type { AppliedLoad } from '../../contracts/traffic.ts';

const MESSAGES_PER_SECOND_MIN = 40_000;
const MESSAGES_PER_ENTRY_MIN = 100;

/**
 * True for many messages in large entries. Their requests stay large when several leaders divide
 * them, so spreading costs nothing. `rate` is the load of one second.
 */
export const isBulk = (rate: AppliedLoad): boolean => partOfBulk(rate) >= 1;

/** True if the load could be bulk in a slow second. */
export const isNearBulk = (rate: AppliedLoad): boolean => partOfBulk(rate) >= 0.5;

const partOfBulk = ({ messages, entries }: AppliedLoad): number =>
  Math.min(messages / MESSAGES_PER_SECOND_MIN, messages / Math.max(1, entries) / MESSAGES_PER_ENTRY_MIN);
