/**
 * Calls each public method of the client with wrong arguments, and changes correct ones after the
 * call. An uncaught exception or an unhandled rejection fails the run: vitest watches for both.
 */
import { inspect } from 'node:util';
import * as client from '@seriatim/client';
import fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { type Arguments, EXPORTS, type PublicCall, SUBJECTS, type Subject } from './public-calls.ts';
import { content, Scene } from './scene.ts';
import { DOUBTFUL, kindOf, type Path, pathsIn, replaced, spoil, valueAt, wrongAt } from './wrong-values.ts';

/** In each round, every place in the arguments gets one wrong value. */
const ROUNDS = 20;
/** How many doubtful values a method gets for each place. */
const DOUBTS = 2;
const REFUSALS = ['INVALID_ARGUMENT', 'INVALID_MESSAGE', 'INVALID_GROUP'];
/** Arguments whose fields the application chooses. */
const USERS_OWN = ['value', 'handlers'];
const NAMES = ['topic', 'subscription', 'name', 'group', 'groups', 'producerName', 'id'];
/** Protected methods, and those that only the library itself calls. */
const INTERNAL = [
  'call',
  'once',
  'remove',
  'items',
  'link',
  'pick',
  'learn',
  'refused',
  'avoid',
  'describeLinkFailures',
  'majorityView',
  'refresh',
  'retrying',
  'onClose',
  'sleep',
  'interrupt',
  'enter',
  'halt',
  'holdAck',
  'releaseAck',
  'giveBack',
  'detach',
  'splitTask',
  'writeTo',
  'park',
  'handled',
  'seriatim.guardSends',
  'seriatim.pinSequence',
];

interface Case extends PublicCall {
  readonly title: string;
  readonly method: string;
  readonly make: Subject['make'];
}

const CASES: readonly Case[] = Object.entries({
  export: { make: () => client, calls: EXPORTS },
  ...SUBJECTS,
}).flatMap(([subject, { make, calls }]) =>
  Object.entries(calls).map(([name, call]) => ({
    title: `${subject}: ${name}`,
    method: firstWord(name),
    make,
    ...(typeof call === 'function' ? { given: call } : call),
  })),
);
const WITH_ARGUMENTS = CASES.filter(({ given }) => given.name !== 'none');

afterEach(() => vi.restoreAllMocks());

it('knows every export and every public method', async () => {
  const functions = Object.entries(client).filter(
    ([, value]) => typeof value === 'function' && !(value.prototype instanceof Error),
  );
  expect(Object.keys(EXPORTS).sort()).toEqual(functions.map(([name]) => name).sort());
  const classes = Object.keys(EXPORTS).filter(isClass);
  expect(Object.keys(SUBJECTS)).toEqual(expect.arrayContaining(classes));

  await using scene = await Scene.start();
  const adminSubjects = Object.keys(scene.cluster.admin).map((subject) => `admin.${subject}`);
  expect(Object.keys(SUBJECTS)).toEqual(expect.arrayContaining(adminSubjects));
  for (const [subject, { make }] of Object.entries(SUBJECTS)) {
    const covered = CASES.filter(({ title }) => firstWord(title) === firstWord(subject));
    const known = [...INTERNAL, ...covered.map(({ method }) => method)];
    const missing = methodsOf(await make(scene)).filter((name) => !known.includes(name));
    expect(missing, `methods of ${subject} that public-calls.ts lacks`).toEqual([]);
  }
});

describe('a value of a wrong type fails its call alone, and the error names the field', () => {
  it.for(WITH_ARGUMENTS)('$title', async (one) => {
    watchWarnings();
    await using scene = await Scene.start();
    const receiver = await one.make(scene);
    const paths = pathsIn(one.given(scene)).filter((path) => path.at(-1) !== 'reason');
    // `send` takes one message or a list.
    const alsoRight = (path: Path) =>
      one.method === 'send' && /^messages?$/.test(path.join()) ? (['array', 'object', 'bytes'] as const) : [];
    const takesIds = /^(admin|Reader|TypedTopic: (create|ensure|read|state))/.test(one.title);
    const values = fc.tuple(
      ...paths.map((path) => wrongAt(one.given(scene), path, alsoRight(path), takesIds)),
    );
    let sent = 0;
    const neighbour = () => scene.producer.send('t', { group: 'neighbour', ...content() });
    const round = async (wrong: readonly unknown[]): Promise<void> => {
      const before = neighbour();
      const calls = paths.map((path, at) =>
        outcomeOf(one, receiver, replaced(one.given(scene), path, wrong[at])),
      );
      const receipts = await Promise.all([before, neighbour()]);
      expect(receipts.map(({ sequence }) => sequence)).toEqual([++sent, ++sent]);
      const outcomes = await Promise.all(calls);
      expect(paths.flatMap((path, at) => faultOf(path, wrong[at], outcomes[at])).join('\n')).toBe('');
    };
    if (paths.length > 0)
      await fc.assert(fc.asyncProperty(values, round), {
        numRuns: ROUNDS,
        endOnFailure: true,
        includeErrorInReport: true,
      });

    expect(await scene.broker.messages('t')).toHaveLength(1 + sent);
    // The wrong calls have left nothing behind that stops a correct one.
    expect(codeOf(await outcomeOf(one, receiver, one.given(scene)))).toBe(one.refusal);
  });
});

describe('an unknown option fails its call, and the error names it', () => {
  // `parse` takes a stored message, and has no options.
  it.for(WITH_ARGUMENTS.filter(({ method }) => method !== 'parse'))('$title', async (one) => {
    await using scene = await Scene.start();
    const receiver = await one.make(scene);
    const faults: string[] = [];
    for (const place of pathsIn(one.given(scene))) {
      const value = valueAt(one.given(scene), place);
      if (kindOf(value) !== 'object' || place.some((key) => USERS_OWN.includes(key))) continue;
      // `repairs.alter` takes a result, and requires both of the fields that it reads.
      if (one.method === 'alter' && place.at(-1) === 'repair') continue;
      const path = [...place, 'bogus'];
      faults.push(...faultOf(path, 1, await outcomeOf(one, receiver, replaced(one.given(scene), path, 1))));
    }
    expect(faults).toEqual([]);
    expect(await scene.broker.messages('t')).toHaveLength(1);
  });
});

describe('an empty name fails its call', () => {
  it.for(WITH_ARGUMENTS)('$title', async (one) => {
    await using scene = await Scene.start();
    const accepted: string[] = [];
    for (const path of pathsIn(one.given(scene))) {
      if (!NAMES.includes(path.findLast((key) => !/^\d+$/.test(key)) as string)) continue;
      if (typeof valueAt(one.given(scene), path) !== 'string') continue;
      const error = await outcomeOf(one, await one.make(scene), replaced(one.given(scene), path, ''));
      if (!(error instanceof client.SeriatimError)) accepted.push(path.join('.'));
    }
    expect(accepted).toEqual([]);
  });
});

describe('a call takes its arguments at once', () => {
  it.for(CASES)('$title', async (one) => {
    await using scene = await Scene.start();
    const given = one.given(scene);
    const lateReads: string[] = [];
    const outcome = outcomeOf(one, await one.make(scene), given, () => {
      spoil(given, (key) => void lateReads.push(key));
    });
    // Settlements and deliveries need time.
    const [error] = await Promise.all([outcome, scene.broker.advance(500)]);
    expect({ code: codeOf(error), lateReads }).toEqual({ code: one.refusal, lateReads: [] });
    // `spoil` fills buffers with the byte 0x23.
    expect(inspect(scene.requests, { depth: null })).not.toMatch(/Buffer 23 23/);
    if (one.method === 'deleteTopic' || one.title === 'admin.topics: delete') return;
    const { key, value, headers, producerTimestamp } = content();
    const stored = await scene.broker.messages('t');
    const whole =
      one.method === 'sendSingleOrderedMessage' ? { key, value } : { key, value, headers, producerTimestamp };
    for (const message of stored) expect(message).toMatchObject(whole);
    expect(stored.length > 1).toBe(one.method.startsWith('send'));
  });
});

describe('an absent or extreme value gives a result or a typed error', () => {
  it.for(WITH_ARGUMENTS)('$title', async (one) => {
    await using scene = await Scene.start();
    watchWarnings();
    const paths = pathsIn(one.given(scene));
    const values = fc.sample(fc.constantFrom(...DOUBTFUL), paths.length * DOUBTS);
    const untyped: string[] = [];
    for (const path of paths) {
      for (const value of [undefined, null, ...values.splice(0, DOUBTS)]) {
        const receiver = await one.make(scene);
        // Without its signal, `run` would never end.
        const end = (): void => (one.method === 'run' ? (receiver as client.Consumer).abort() : undefined);
        const error = await outcomeOf(one, receiver, replaced(one.given(scene), path, value), end);
        const isTyped = error instanceof client.SeriatimError && error.code !== 'INTERNAL';
        if (error !== undefined && !isTyped) untyped.push(`${path.join('.')} = ${inspect(value)}: ${error}`);
      }
    }
    expect(untyped.join('\n')).toBe('');
    expect(await scene.cluster.admin.cluster.supports('FETCH')).toBe(true);
  });
});

/** Makes the call, and gives its error or undefined. Of an iterator it takes one step. */
async function outcomeOf(
  one: Case,
  receiver: object,
  given: Arguments,
  afterCall = (): void => {},
): Promise<unknown> {
  const { method } = one;
  const target = Reflect.get(
    receiver,
    method.startsWith('Symbol.') ? Reflect.get(Symbol, method.slice(7)) : method,
  );
  const values = Object.values(given);
  let result: unknown;
  try {
    result = isClass(method) ? Reflect.construct(target, values) : Reflect.apply(target, receiver, values);
  } catch (error) {
    return one.throws ? error : new Error(`it threw at once: ${error}`);
  }
  afterCall();
  try {
    if (Symbol.asyncIterator in Object(result) && 'next' in Object(result)) {
      for await (const _first of result as AsyncGenerator<unknown>) break;
    } else await result;
    if (isClass(method)) await (result as { close(): unknown }).close();
    return undefined;
  } catch (error) {
    return error;
  }
}

/** Says what is wrong with the outcome of a call that had a wrong value. */
function faultOf(path: Path, value: unknown, error: unknown): string[] {
  const field = path.findLast((key) => !/^\d+$/.test(key)) as string;
  const isRight =
    error instanceof client.SeriatimError &&
    REFUSALS.includes(error.code) &&
    error.outcome === 'not-applied' &&
    `${error.details['field'] ?? error.message}`
      .toLowerCase()
      .includes(field.toLowerCase().replace(/s$/, ''));
  return isRight ? [] : [`${path.join('.')} = ${inspect(value)}: ${error ?? 'accepted'}`];
}

function watchWarnings(): unknown[][] {
  return vi.spyOn(process, 'emitWarning').mockImplementation(() => {}).mock.calls;
}

function codeOf(error: unknown): unknown {
  return error instanceof client.SeriatimError ? error.code : error;
}

function methodsOf(value: object | null): string[] {
  if (value === null || value === Object.prototype) return [];
  const own = Reflect.ownKeys(value)
    .filter(
      (key) =>
        key !== 'constructor' && typeof Object.getOwnPropertyDescriptor(value, key)?.value === 'function',
    )
    .map((key) => (typeof key === 'symbol' ? `${key.description}`.replace('nodejs.', 'Symbol.') : key));
  return [...own, ...methodsOf(Object.getPrototypeOf(value))];
}

function isClass(name: string): boolean {
  return /^[A-Z]\w+$/.test(name);
}

function firstWord(text: string): string {
  return text.split(/[ :]/)[0] as string;
}
