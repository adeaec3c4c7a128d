/**
 * Checks the arguments of settlements early, because a broker ends the whole stream if a row is out
 * of range.
 */
import { LEASE_MILLISECONDS_MAX, NACK_DELAY_MILLISECONDS_MAX } from '@seriatim/protocol';
import { type Check, duration, options, wholeNumber } from '../contracts/arguments.ts';
import type { NackOptions } from '../contracts/consumed-message.ts';

const durationUpTo = (most: number): Check<number> => duration(wholeNumber(0, most));

const delay = durationUpTo(NACK_DELAY_MILLISECONDS_MAX);

export const NACK_OPTIONS: Check<NackOptions> = options({
  delay: (value, field) => (value === undefined ? value : delay(value, field)),
  reason: (value) => value,
});

/** Milliseconds of an extension. */
export const extension: Check<number> = durationUpTo(LEASE_MILLISECONDS_MAX);
