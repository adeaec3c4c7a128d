import { isBoxedPrimitive, isTypedArray } from 'node:util/types';
import { emitWarning } from '../contracts/standard-error.ts';
import { isInstance, type ValueObserver } from './json-value.ts';
import { findRoundedNumbers } from './rounded-numbers.ts';

/** Warnings with one code about one subject. Further ones are ignored silently. */
const WARNINGS_MAX = 8;
/** Beyond this many topics of a cluster, the oldest one can warn again. */
const TOPICS_MAX = 1_000;

const ROUNDED = 'SERIATIM_NUMBER_ROUNDED';
const ADVICE = 'write 64-bit ids and long decimals as strings';

/** Warns of values that change on their way to or from JSON: once for each field and cause. */
export class ValueWarnings implements ValueObserver {
  readonly #subject: string;
  readonly #shown = new Map<string, Set<string>>();

  constructor(subject: string) {
    this.#subject = subject;
  }

  checkRead(marked: string, output: unknown): void {
    findRoundedNumbers(marked, output, (path) =>
      this.#warn(
        ROUNDED,
        path,
        `is a number that JavaScript rounds, so this program gets another value; ${ADVICE}`,
      ),
    );
  }

  checkWritten(holder: object, key: string, value: unknown): void {
    if (typeof value === 'number') {
      if (isUnsafeId(value))
        this.#warn(ROUNDED, [key], `is an integer beyond 2^53, so its last digits may be wrong; ${ADVICE}`);
      return;
    }
    const change = changeOf(holder, value);
    if (change !== null) this.#warn('SERIATIM_VALUE_CHANGED', [key], `is ${change}`);
  }

  #warn(code: string, path: readonly string[], problem: string): void {
    const shown = this.#shown.get(code) ?? new Set();
    if (shown.size >= WARNINGS_MAX) return;
    const field = path.map(shownKey).join('.');
    const text = `${field === '' ? '' : `the field "${field}" of `}${this.#subject} ${problem}`;
    if (shown.has(text)) return;
    this.#shown.set(code, shown.add(text));
    emitWarning(text, { type: 'SeriatimWarning', code });
  }
}

/** Hides an index, or a key such as an address. It is data, and would make each warning new. */
export const shownKey = (key: string): string => (/^(?:[\p{L}_$][\p{L}\w$]{0,63})?$/u.test(key) ? key : '*');

/** The warnings about the values of one topic. */
export type TopicWarnings = Readonly<Record<'messages' | 'states' | 'replies', ValueWarnings>>;

const byCluster = new WeakMap<object, Map<string, TopicWarnings>>();

/** They belong to the cluster, because a program may create a typed topic for each request. */
export function warningsOf(cluster: object, topic: string): TopicWarnings {
  const topics = byCluster.get(cluster) ?? new Map<string, TopicWarnings>();
  const warnings = topics.get(topic) ?? {
    messages: new ValueWarnings(`a message of topic ${topic}`),
    states: new ValueWarnings(`a state of topic ${topic}`),
    replies: new ValueWarnings(`a reply of topic ${topic}`),
  };
  byCluster.set(cluster, topics.set(topic, warnings));
  if (topics.size > TOPICS_MAX) topics.delete(topics.keys().next().value as string);
  return warnings;
}

/** Other languages read a number in this range as an exact integer. */
const isUnsafeId = (value: number): boolean => Math.abs(value) >= 2 ** 53 && Math.abs(value) <= 2 ** 64;

/** An instance with public fields is an ordinary message, and a method is no content. */
function changeOf(holder: object, value: unknown): string | null {
  if (typeof value === 'symbol') return 'a symbol: JSON leaves it out';
  if (value === undefined || typeof value === 'function')
    return Array.isArray(holder)
      ? `${value ? 'a function' : value} in an array: JSON turns it into null`
      : null;
  if (typeof value !== 'object' || value === null || !isInstance(value) || isBoxedPrimitive(value))
    return null;
  if (isTypedArray(value)) return 'a typed array: JSON turns it into an object; use Array.from()';
  if (Object.keys(value).length > 0 && !hasGetters(Object.getPrototypeOf(value))) return null;
  return 'an instance of a class: JSON leaves out its getters and private fields; give the class a toJSON()';
}

const prototypesWithGetters = new WeakMap<object, boolean>();

function hasGetters(prototype: object): boolean {
  let found = prototypesWithGetters.get(prototype);
  if (found === undefined) {
    // The last prototype is that of Object.
    const parent: object | null = Object.getPrototypeOf(prototype);
    const members = Object.values(Object.getOwnPropertyDescriptors(prototype));
    found = parent !== null && (members.some(({ get }) => get !== undefined) || hasGetters(parent));
    prototypesWithGetters.set(prototype, found);
  }
  return found;
}
