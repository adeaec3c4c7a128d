import {
  isBoxedPrimitive,
  isDate,
  isMap,
  isNativeError,
  isNumberObject,
  isSet,
  isTypedArray,
} from 'node:util/types';
import { reasonOf } from '../contracts/reason.ts';
import { mayBeRounded, NUMBER_MARK, Placeholder } from './long-numbers.ts';
import type { SchemaResult } from './standard-schema.ts';

const MARKED_NUMBER = new RegExp(`"${NUMBER_MARK}([^"]+)"`, 'g');
/** In the source of a class: the use of a private member that is no call. */
const PRIVATE_FIELD = /\bthis\.#[\p{ID_Continue}$]+(?![\p{ID_Continue}$(])/u;

/** A part of a value that its reader would not get back. */
class Loss extends Error {
  readonly path: string[] | undefined;

  constructor(problem: string, path: string[] | undefined) {
    super(problem);
    this.path = path;
  }
}

/** Writes a value as JSON, or names the part that would change. A bigint becomes a JSON number. */
export function writeValue(value: unknown): SchemaResult<string> {
  return write(value, undefined);
}

/** Paths cost time. So only a second run, after a loss, notes the path of each object in `paths`. */
function write(value: unknown, paths: Map<unknown, string[]> | undefined): SchemaResult<string> {
  let hasMark = false;
  function replacer(this: Record<string, unknown>, key: string, part: unknown): unknown {
    const path = paths && (paths.has(this) ? [...(paths.get(this) as string[]), key] : []);
    if (path !== undefined) paths?.set(part, path);
    const loss = lossOf(this, this[key], part);
    if (loss !== null) throw new Loss(loss, path);
    if (typeof part !== 'bigint' && !(part instanceof Placeholder)) return part;
    hasMark = true;
    return `${NUMBER_MARK}${part}`;
  }
  try {
    const json: string | undefined = JSON.stringify(value, replacer);
    if (json === undefined) throw new TypeError(`JSON has no ${typeof value}`);
    return { value: hasMark ? json.replace(MARKED_NUMBER, '$1') : json };
  } catch (error) {
    const message = `it can't be written as JSON: ${reasonOf(error)}`;
    if (!(error instanceof Loss)) return { issues: [{ message }] };
    return paths === undefined ? write(value, new Map()) : { issues: [{ message, path: error.path }] };
  }
}

/**
 * Says what JSON.stringify would silently change, and the remedy; else null. `value` is the result
 * of the `toJSON` of `given`, which a Buffer has, or else `given` itself.
 */
function lossOf(holder: object, given: unknown, value: unknown): string | null {
  if (typeof given === 'object' && given !== null) {
    if (given === value && Object.getPrototypeOf(given) === Object.prototype) return null;
    if (isMap(given)) return 'JSON has no Map; use a plain object';
    if (isSet(given)) return 'JSON has no Set; use an array';
    if (isTypedArray(given) && (given === value || given.BYTES_PER_ELEMENT === 1))
      return `JSON has no ${given.constructor.name}; use an array, or a text in base64`;
    if (value === null && isDate(given)) return 'JSON has no invalid Date; use a valid one, or null';
  }
  switch (typeof value) {
    case 'number':
      return lossOfNumber(value);
    case 'object':
      return value !== null && isInstance(value) ? lossOfInstance(value) : null;
    case 'symbol':
      return 'JSON has no symbol; use a text';
    case 'undefined':
    case 'function':
      // In an object, the first is a missing field, and the second is a method.
      return Array.isArray(holder) ? `JSON has no ${typeof value} in an array; use null` : null;
    default:
      return null;
  }
}

function lossOfNumber(value: number): string | null {
  if (!Number.isFinite(value)) return `JSON has no ${value}; use null or a text`;
  return mayBeRounded(value) ? 'a number beyond 2^53 may have lost digits; use a bigint or a text' : null;
}

function lossOfInstance(value: object): string | null {
  if (isNumberObject(value)) return lossOfNumber(Number(value));
  if (isBoxedPrimitive(value)) return null;
  const keys = Object.keys(value);
  const tag = Object.prototype.toString.call(value).slice('[object '.length, -1);
  const isBuiltIn = isNativeError(value)
    ? !keys.includes('message')
    : isTypedArray(value) || (tag !== 'Object' && keys.length === 0);
  if (isBuiltIn) return `JSON has no ${tag}; use a plain object or a text`;
  const members = membersOf(Object.getPrototypeOf(value));
  if (members === 'none' || (members === 'methods' && keys.length > 0)) return null;
  return 'JSON has no getters or private fields; give the class a toJSON(), or use a plain object';
}

/** What a class has besides public fields. `hidden`: a getter or a private field. */
type Members = 'none' | 'methods' | 'hidden';

const membersByPrototype = new WeakMap<object, Members>();

function membersOf(prototype: object): Members {
  const known = membersByPrototype.get(prototype);
  if (known !== undefined) return known;
  const parent: object | null = Object.getPrototypeOf(prototype);
  // The last prototype is that of Object.
  if (parent === null) return 'none';
  const { constructor: _, ...own } = Object.getOwnPropertyDescriptors(prototype);
  const maker: unknown = prototype.constructor;
  const source = typeof maker === 'function' ? Function.prototype.toString.call(maker) : '';
  let members = membersOf(parent);
  if (PRIVATE_FIELD.test(source) || Object.values(own).some(({ get }) => get !== undefined))
    members = 'hidden';
  else if (members === 'none' && Object.keys(own).length > 0) members = 'methods';
  membersByPrototype.set(prototype, members);
  return members;
}

/** False for arrays and plain objects, also those of another realm. */
export function isInstance(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Object.prototype || prototype === null || Array.isArray(value)) return false;
  return Object.getPrototypeOf(prototype) !== null;
}
