import { isDate } from 'node:util/types';
import { mayBeRounded } from '../long-numbers.ts';
import { DEPTH_MAX } from '../schema-output.ts';

/** All numbers but short whole ones. It can also match inside a string, which only costs time. */
const UNUSUAL_NUMBER = /(?:^|[:,[\s])(-0|-?(?:\d{16}|\d+[.eE])[\d.eE+-]*)(?=[\s,\]}]|$)/g;

/**
 * Whether a schema's output shows all that is stored: `exactly`, or `with more` such as defaults.
 * It is much cheaper than a merge, which a step needs only after `no`.
 */
export function showsStored(output: unknown, json: string): 'exactly' | 'with more' | 'no' {
  for (const [, number] of json.matchAll(UNUSUAL_NUMBER))
    if (`${Number(number)}` !== number || mayBeRounded(Number(number))) return 'no';
  let hasMore = false;
  const shows = (read: unknown, stored: unknown, depthLeft: number): boolean => {
    if (typeof stored !== 'object' || stored === null) {
      if (typeof read === 'bigint') return typeof stored === 'number' && Number(read) === stored;
      return read === stored || (typeof stored === 'string' && isDate(read) && read.toJSON() === stored);
    }
    if (typeof read !== 'object' || read === null || depthLeft === 0) return false;
    if (Array.isArray(stored)) {
      if (!Array.isArray(read) || read.length !== stored.length) return false;
      return stored.every((element, at) => shows(read[at], element, depthLeft - 1));
    }
    if (Object.getPrototypeOf(read) !== Object.prototype) return false;
    const [fields, storedFields] = [read as Record<string, unknown>, stored as Record<string, unknown>];
    const keys = Object.keys(stored);
    hasMore ||= Object.keys(read).length > keys.length;
    return keys.every(
      (key) => Object.hasOwn(fields, key) && shows(fields[key], storedFields[key], depthLeft - 1),
    );
  };
  // It parses the text again, because a schema can change the value that it gets.
  if (!shows(output, JSON.parse(json), DEPTH_MAX)) return 'no';
  return hasMore ? 'with more' : 'exactly';
}
