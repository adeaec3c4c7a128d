import { isDate } from 'node:util/types';
import { DEPTH_MAX } from './snapshot.ts';

/**
 * True if the JSON of `output` is `stored`, apart from further fields such as defaults. It is much
 * cheaper than a snapshot, and says false for an `output` whose content it can't see.
 */
export function shows(output: unknown, stored: unknown, depthLeft: number = DEPTH_MAX): boolean {
  if (typeof stored !== 'object' || stored === null)
    return output === stored || (typeof stored === 'string' && isDate(output) && output.toJSON() === stored);
  if (typeof output !== 'object' || output === null || depthLeft === 0) return false;
  if (Array.isArray(stored)) {
    if (!Array.isArray(output) || output.length !== stored.length) return false;
    return stored.every((element, at) => shows(output[at], element, depthLeft - 1));
  }
  if (Object.getPrototypeOf(output) !== Object.prototype) return false;
  const [fields, storedFields] = [output as Record<string, unknown>, stored as Record<string, unknown>];
  return Object.keys(stored).every(
    (key) => Object.hasOwn(fields, key) && shows(fields[key], storedFields[key], depthLeft - 1),
  );
}
