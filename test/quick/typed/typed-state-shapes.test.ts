/** How a typed step changes the shape of a state. */
import { setImmediate } from 'node:timers/promises';
import type { StandardSchema, TypedStep } from '@seriatim/client';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { StateWarnings } from '../../../packages/client/src/typed/state/state-warnings.ts';
import { setUpSteps, stateOf, stored } from '../../../packages/client/test/consumer/steps/step-setup.ts';
import { afterStep, asynchronous, watchWarnings } from '../../support/typed-state.ts';

type Handler = (step: TypedStep<unknown>) => void;

const n = z.number();
const Second = z.object({ version: z.literal(2), cents: n });
const First = z.object({ version: z.literal(1), euros: n });
const Either = z.union([Second, First.transform(({ euros }) => ({ version: 2, cents: euros * 100 }))]);
const Rescaled = z.union([
  Second,
  Second.extend({ version: z.literal(1) }).transform(({ cents }) => ({ version: 2, cents: cents * 100 })),
]);
const Renamed = z
  .object({ cents: n.optional(), euros: n.default(0) })
  .transform(({ cents, euros }) => ({ cents: cents ?? euros * 100 }));
const OLD = { version: 1, euros: 5 };
const NEW = { version: 2, cents: 500 };
const setAgain: Handler = (step) => step.set(step.state);

afterEach(() => vi.restoreAllMocks());

async function runTwoSteps(schema: StandardSchema, state: unknown, handler: Handler) {
  const warnings = watchWarnings();
  const { cluster, watched, deliver, steps, reasons } = setUpSteps();
  const consumer = cluster.topic('t', { schema: z.unknown() }).consumer({ subscription: 's', state: schema });
  void watched(consumer).run((_message, step) => handler(step));
  await deliver(stored(JSON.stringify(state)), ['1', '2']);
  await setImmediate();
  return { state: steps().map(stateOf)[0], warnings: warnings(), reasons: reasons() };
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
      warnings: [],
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
      expect(() => step.replace({ n: 1n })).toThrow("can't be written");
      step.set({ n: 2 });
    });
    expect(state).toBe('{"n":2,"x":7}');
  });

  it.each<[string, StandardSchema, unknown, Handler]>([
    ['version', Either, OLD, setAgain],
    ['version', z.array(z.object({ account: Either })), [{ account: OLD }], setAgain],
    ['version', Rescaled, { version: 1, cents: 5 }, setAgain],
  ])('set warns once if it keeps the field %s of an old shape (%#)', async (field, schema, old, handler) => {
    const { warnings } = await twoSteps(schema, old, handler);
    expect(warnings.filter((one) => one.startsWith('SERIATIM_STATE_MIXED'))).toEqual([
      expect.stringMatching(`"${field}".*step.replace`),
    ]);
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
  ])('set does not warn of an unknown field beside %s', async (_what, field, value) => {
    const result = await twoSteps(z.object({ field, on: n.default(1) }), { field: value, x: 7 }, setAgain);
    expect(result).toEqual({ state: expect.stringContaining('"x":7'), warnings: [], reasons: '' });
  });
});

it('a consumer soon stops asking the schema whether a field belongs to an old shape', async () => {
  const validate = vi.fn(z.object({ on: n.default(1) })['~standard'].validate);
  const warnings = new StateWarnings();
  const calls: number[] = [];
  while (calls.length < 6) {
    validate.mockClear();
    await afterStep(
      { '~standard': { version: 1, validate } },
      '{"x":7}',
      (state) => {
        state.set(state.read());
        state.end();
      },
      warnings,
    );
    await setImmediate();
    calls.push(validate.mock.calls.length);
  }
  expect(calls).toEqual([6, 6, 6, 6, 3, 3]);
});

it.each<[string, StandardSchema, unknown, Handler]>([
  ['euros', Either, OLD, (step) => step.set({ ...(step.state as object), cents: 600 })],
  ['euros', Either, OLD, (step) => step.set(NEW)],
  ['euros', Renamed, { x: 7, euros: 5 }, setAgain],
  ['*', z.record(z.string(), n).transform((all) => ({ n: all['n'] ?? all['a@b'] })), { 'a@b': 5 }, setAgain],
])('a trial finds the old field, and names it %s (%#)', async (field, schema, old, handler) => {
  const { warnings } = await runTwoSteps(schema, old, handler);
  expect(warnings.filter((one) => one.startsWith('SERIATIM_STATE_MIXED'))).toEqual([
    expect.stringContaining(`"${field}", which the schema converts; use step.replace`),
  ]);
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

it('one step makes few trials, however many fields are unknown', async () => {
  const validate = vi.fn(z.object({ on: n.default(1) })['~standard'].validate);
  const json = `{${Array.from({ length: 99 }, (_, at) => `"k${at}":1`)}}`;
  await afterStep({ '~standard': { version: 1, validate } }, json, (state) => {
    state.set(state.read());
    validate.mockClear();
    state.end();
  });
  expect(validate).toHaveBeenCalledTimes(8 * 3);
});
