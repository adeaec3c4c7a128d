import { DEPTH_MAX } from './json-tree.ts';

/**
 * The path of a field that a handler has given, and that the schema's `output` lacks. It would be
 * stored, and no step could read it. With `mayRename`, an object whose output has other fields
 * is no evidence, because the schema may have made those from it.
 */
export function droppedField(
  given: unknown,
  output: unknown,
  mayRename: boolean,
  depthLeft: number = DEPTH_MAX,
): string[] | undefined {
  if (typeof given !== 'object' || given === null || depthLeft === 0) return undefined;
  if (Array.isArray(given)) {
    if (!Array.isArray(output) || output.length !== given.length) return undefined;
    for (let at = 0; at < given.length; at++) {
      const path = droppedField(given[at], output[at], mayRename, depthLeft - 1);
      // A schema that sorts the list has the field in another element.
      const isElsewhere = (one: unknown): boolean => path?.reduce(fieldOf, one) !== undefined;
      if (path !== undefined) return output.some(isElsewhere) ? undefined : [`${at}`, ...path];
    }
    return undefined;
  }
  if (!isPlain(given) || !isPlain(output) || typeof given['toJSON'] === 'function') return undefined;
  for (const key of Object.keys(given)) {
    const value = given[key];
    if (Object.hasOwn(output, key)) {
      const path = droppedField(value, output[key], mayRename, depthLeft - 1);
      if (path !== undefined) return [key, ...path];
    } else if (value !== undefined) {
      const isRenamed = mayRename && Object.keys(output).some((one) => !Object.hasOwn(given, one));
      return isRenamed ? undefined : [key];
    }
  }
  return undefined;
}

const fieldOf = (value: unknown, key: string): unknown =>
  (value as Record<string, unknown> | undefined)?.[key];

const isPlain = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
