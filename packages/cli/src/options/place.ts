import type { SubscriptionStart } from '@seriatim/client';
import { readTimeOption } from '@seriatim/protocol/settings';
import { InvalidArgumentError } from 'commander';
import { wholeNumber } from './usage.ts';

/** The places that {@link placeOf} knows. */
export const PLACES =
  'earliest, latest, an offset, 10m for ten minutes ago, or a time such as 2026-01-31T12:00:00Z';
/**
 * A date or time in ISO 8601. A date alone is in UTC. A time without a zone is in the zone of this
 * machine.
 */
const ISO_TIME = /^(\d{4}-\d\d-\d\d)(?:T\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?(?:Z|[+-]\d\d:\d\d)?)?$/;

/**
 * Parses a place in a topic, for commander. A length of time such as `10m` means so long ago.
 */
export function placeOf(text: string): SubscriptionStart {
  if (text === 'earliest' || text === 'latest') return text;
  if (/^\d{1,16}$/.test(text)) return { offset: wholeNumber(0)(text) };
  const age = readTimeOption(text);
  if (age !== undefined) return { time: Date.now() - age };
  return { time: dateOf(text, PLACES) };
}

/** Parses an {@link ISO_TIME} into milliseconds since 1970. `expected` is for the error. */
export function dateOf(text: string, expected: string): number {
  const day = ISO_TIME.exec(text)?.[1];
  const time = day !== undefined && isDay(day) ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(time) || time < 0) throw new InvalidArgumentError(`${text} is not ${expected}.`);
  return time;
}

/**
 * True if the day exists. Date.parse alone would turn the 30th of February into the 2nd of March.
 */
function isDay(day: string): boolean {
  const midnight = new Date(`${day}T00:00:00Z`);
  return !Number.isNaN(midnight.getTime()) && midnight.toISOString().startsWith(day);
}
