/** How a typed step changes the shape of a state. */
import { setImmediate } from 'node:timers/promises';
import type { StandardSchema, TypedStep } from '@seriatim/client';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { setUpSteps, stateOf, stored } from '../../../packages/client/test/consumer/steps/step-setup.ts';
import { asynchronous } from '../../support/typed-state.ts';

type Handler = (step: TypedStep<unknown>) => void;

const n = z.number();
const Second = z.object({ version: z.literal(2), cents: n });
const First = z.object({ version: z.literal(1), euros: n });
const Either = z.union([Second, First.transform(({ euros }) => ({ version: 2, cents: euros * 100 }))]);
const Rescaled = z.union([
  Second,
  Second.extend({ version: z.literal(1) }).transform(({ cents }) => ({ version: 2, cents: cents * 100 })),
]);
const Tagged = z.union([
  z.object({ version: z.literal('two'), cents: n }),
  z
    .object({ version: z.literal('one'), cents: n })
    .transform(({ cents }) => ({ version: 'two', cents: cents * 100 })),
]);
const Renamed = z
  .object({ cents: n.optional(), euros: n.default(0) })
  .transform(({ cents, euros }) => ({ cents: cents ?? euros * 100 }));
const OLD = { version: 1, euros: 5 };
const NEW = { version: 2, cents: 500 };
const setAgain: Handler = (step) => step.set(step.state);

async function runTwoSteps(schema: StandardSchema, state: unknown, handler: Handler) {
  const { cluster, watched, deliver, steps, reasons } = setUpSteps();
  const consumer = cluster.topic('t', { schema: z.unknown() }).consumer({ subscription: 's', state: schema });
  void watched(consumer).run((_message, step) => handler(step));
  await deliver(stored(JSON.stringify(state)), ['1', '2']);
  await setImmediate();
  return { state: steps().map(stateOf)[0], reasons: reasons() };
}

describe.each([
  ['a synchronous', (schema: StandardSchema) => schema],
  ['an asynchronous', asynchronous],
])('with %s schema', (_name, adapt) => {
  const twoSteps = (schema: StandardSchema, state: unknown, handler: Handler) =>
    runTwoSteps(adapt(schema), state, handler);

  it.each<[string, Handler]>([
    ['alone', (step) => step.replace(step.state)],
    [
      'after set',
      (step) => {
        setAgain(step);
        step.replace(NEW);
      },
    ],
    [
      'before set',
      (step) => {
        step.replace(step.state);
        step.set(NEW);
      },
    ],
  ])('replace stores exactly its value, %s', async (_when, handler) => {
    expect(await twoSteps(Either, { ...OLD, x: 7 }, handler)).toEqual({
      state: JSON.stringify(NEW),
      reasons: '',
    });
  });

  it('replace refuses a value that does not fit', async () => {
    const { state, reasons } = await twoSteps(Either, OLD, (step) => step.replace({}));
    expect(state).toBeUndefined();
    expect(reasons).toContain('the state does not fit');
  });

  it('a refused replace changes nothing', async () => {
    const { state } = await twoSteps(z.object({ n }), { n: 1, x: 7 }, (step) => {
      expect(() => step.replace({ n: Number.NaN })).toThrow("can't be written");
      step.set({ n: 2 });
    });
    expect(state).toBe('{"n":2,"x":7}');
  });

  it.each<[StandardSchema, unknown, Handler, unknown]>([
    [Either, OLD, setAgain, { ...NEW, euros: 5 }],
    [Either, OLD, (step) => step.set(NEW), { ...NEW, euros: 5 }],
    [Either, OLD, (step) => step.set({ ...NEW, euros: undefined }), NEW],
    [
      z.array(z.object({ account: Either })),
      [{ account: OLD }],
      setAgain,
      [{ account: { ...NEW, euros: 5 } }],
    ],
    [Rescaled, { version: 1, cents: 5, x: 7 }, setAgain, { ...NEW, x: 7 }],
    [Rescaled, { version: 1, cents: 0 }, setAgain, { version: 2, cents: 0 }],
    [Tagged, { version: 'one', cents: 5, x: 7 }, setAgain, { version: 'two', cents: 500, x: 7 }],
    [Renamed, { x: 7, euros: 5 }, setAgain, { cents: 500, euros: 5, x: 7 }],
  ])('set stores the converted shape as it is given (%#)', async (schema, old, handler, expected) => {
    expect(JSON.parse(`${(await twoSteps(schema, old, handler)).state}`)).toEqual(expected);
  });

  it('set refuses a field that the schema lacks', async () => {
    const { state, reasons } = await twoSteps(z.object({ n, on: n.default(1) }), { n: 1 }, (step) =>
      step.set({ n: 2, bonus: true }),
    );
    expect(state).toBeUndefined();
    expect(reasons).toContain('bonus: the schema lacks this field');
  });

  it.each([
    ['converts', z.object({ c: n.prefault(500).transform((cents) => cents / 100) })],
    ['makes a Set of', z.object({}).transform(() => ({ all: new Set([1]) }))],
    ['computes, and refuses', z.strictObject({}).transform(() => ({ total: 1 }))],
  ])('a step that only reads stores no value that the schema %s', async (_what, schema) => {
    const { state, reasons } = await twoSteps(schema, {}, (step) => step.state);
    expect([state || undefined, reasons]).toEqual([undefined, '']);
  });

  it('a step that only reads stores the default that it has seen', async () => {
    let codes = 0;
    const seen: unknown[] = [];
    const { state } = await twoSteps(z.object({ code: n.default(() => codes++) }), { x: 7 }, (step) => {
      seen.push(step.state);
    });
    expect([state, seen]).toEqual(['{"code":0,"x":7}', [{ code: 0 }, { code: 0 }]]);
  });

  let serial = 0;
  it.each([
    ['a default', n.default(1), undefined],
    ['a default that is never the same', n.default(() => serial++), undefined],
    ['a multiplied number', n.transform((euros) => euros * 100), 5],
    ['a trimmed text', z.string().trim(), ' a '],
    ['a caught value', z.enum(['open']).catch('open'), 'frozen'],
    ['a Date', z.coerce.date(), '2026-01-01'],
    ['an object that is kept whole', z.object({ a_b: n }).transform(({ a_b }) => ({ aB: a_b })), { a_b: 1 }],
  ])('set keeps an unknown field beside %s', async (_what, field, value) => {
    const result = await twoSteps(z.object({ field, on: n.default(1) }), { field: value, x: 7 }, setAgain);
    expect(result).toEqual({ state: expect.stringContaining('"x":7'), reasons: '' });
  });
});

it('an asynchronous schema gets no made-up state', async () => {
  const seen: unknown[] = [];
  const schema = z.object({ cents: n.optional(), euros: n.optional() }).transform(async (state) => {
    seen.push(state);
    return { cents: state.cents ?? (state.euros ?? 0) * 100 };
  });
  const { state } = await runTwoSteps(schema, { euros: 5 }, setAgain);
  expect(state).toContain('"cents":500');
  expect(seen).not.toContainEqual({});
});
