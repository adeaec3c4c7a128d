import { isInstance } from '../typed/json-value.ts';
import { DEPTH_MAX } from '../typed/schema-output.ts';

/** Copies arrays and plain objects, and shares instances. Throws if they nest too deeply. */
export function plainCopy(value: unknown, fields: 'sorted' | 'as given', depth = 0): unknown {
  if (typeof value !== 'object' || value === null || isInstance(value)) return value;
  if (depth === DEPTH_MAX) throw new RangeError(`it is nested too deeply (limit ${DEPTH_MAX} levels)`);
  if (Array.isArray(value)) return value.map((element) => plainCopy(element, fields, depth + 1));
  const names = Object.keys(value);
  if (fields === 'sorted') names.sort();
  let copy: Record<string, unknown> = {};
  for (const name of names) {
    const field = plainCopy((value as Record<string, unknown>)[name], fields, depth + 1);
    // An assignment to this name would change the prototype.
    if (name === '__proto__') copy = { ...copy, [name]: field };
    else copy[name] = field;
  }
  return copy;
}
