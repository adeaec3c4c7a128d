/** What `set` of a typed step keeps of the stored state. */
import type { StandardSchema } from '@seriatim/client';
import { type } from 'arktype';
import * as v from 'valibot';
import { describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { afterStep, asynchronous } from '../../support/typed-state.ts';

// biome-ignore lint/suspicious/noExplicitAny: each case has another type of state
type Change = (state: any) => unknown;

const n = z.number();
const Cents = n.transform((euros) => euros * 100);
const Counter = z.object({ n });
const count: Change = (state) => ({ ...state, n: state.n + 1 });

describe.each([
  ['a synchronous', (schema: StandardSchema) => schema],
  ['an asynchronous', asynchronous],
])('with %s schema', (_name, adapt) => {
  const text = (schema: StandardSchema, stored: string, change: Change) =>
    afterStep(adapt(schema), stored, (state) => state.set(change(state.read())));
  const stateAfter = async (schema: StandardSchema, stored: unknown, change: Change) =>
    JSON.parse(await text(schema, JSON.stringify(stored), change));

  describe('an unknown field', () => {
    it.each([
      ['zod', z.object({ n, inner: z.object({ n }) })],
      ['valibot', v.object({ n: v.number(), inner: v.object({ n: v.number() }) })],
      ['arktype', type({ n: 'number', inner: { n: 'number' } }).onDeepUndeclaredKey('delete')],
    ])('survives %s', async (_library, schema) => {
      const stored = { n: 1, frozen: true, inner: { n: 1, tags: ['a', { b: '}",' }] } };
      const result = await stateAfter(schema, stored, (state) => ({ n: 2, inner: count(state.inner) }));
      expect(result).toEqual({ ...stored, n: 2, inner: { ...stored.inner, n: 2 } });
    });

    it('survives another id of the state itself', async () => {
      const result = await stateAfter(z.object({ id: n }), { id: 1, x: 7 }, () => ({ id: 2 }));
      expect(result).toEqual({ id: 2, x: 7 });
    });

    it('survives a schema that changes its input', async () => {
      const schema = z.preprocess((state: object) => Reflect.deleteProperty(state, 'x') && state, Counter);
      expect(await stateAfter(schema, { n: 1, x: 7 }, count)).toEqual({ n: 2, x: 7 });
    });

    it('survives a step that does not read the state, which means each value that it sets', async () => {
      const schema = adapt(z.object({ n: Cents }));
      expect(await afterStep(schema, '{"n":1,"x":7}', (state) => state.set({ n: 100 }))).toBe(
        '{"n":100,"x":7}',
      );
    });

    it('survives a schema whose output is never the same', async () => {
      let now = 0;
      const schema = Counter.transform((state) => ({ ...state, readAt: now++ }));
      expect(await stateAfter(schema, { n: 1, x: 7 }, ({ n }) => ({ n: n + 1 }))).toEqual({ n: 2, x: 7 });
    });

    it('is never dropped because the schema throws', async () => {
      let calls = 0;
      const validate = (value: unknown) => {
        if (++calls === 2) throw new Error('the database is down');
        return Counter['~standard'].validate(value);
      };
      await expect(
        stateAfter({ '~standard': { version: 1, validate } }, { n: 1, x: 7 }, count),
      ).rejects.toThrow('down');
    });

    it('can have any name, and any depth', async () => {
      const deep = `${'['.repeat(20_000)}${']'.repeat(20_000)}`;
      const rest = `"__proto__":{"polluted":1},"constructor":2,"toJSON":3,"":${deep}}`;
      expect(await text(Counter, `{"n":1,${rest}`, count)).toBe(`{"n":2,${rest}`);
      expect(Object.prototype).not.toHaveProperty('polluted');
    });

    it('goes if the step sets it to undefined', async () => {
      const result = await stateAfter(Counter, { n: 1, x: 7, y: 8 }, (state) => ({ ...state, x: undefined }));
      expect(result).toEqual({ n: 1, y: 8 });
    });

    it('goes if the step clears the state first', async () => {
      const result = await afterStep(adapt(Counter), '{"n":1,"x":7}', (state) => {
        const before = state.read();
        state.clear();
        return state.set(before);
      });
      expect(result).toBe('{"n":1}');
    });

    it('follows its object to another field, and stays away from an object with another id', async () => {
      const Order = z.object({ id: n }).optional();
      const schema = z.object({ current: Order, last: Order });
      const result = await stateAfter(schema, { current: { id: 1, x: 7 } }, ({ current }) => ({
        current: { id: 2 },
        last: current,
      }));
      expect(result).toEqual({ current: { id: 2 }, last: { id: 1, x: 7 } });
    });
  });

  describe('an untouched field', () => {
    it.each([
      ['multiplies', Cents, 5],
      ['multiplies beyond its limit', n.max(10).transform((euros) => euros * 100), 5],
      ['coerces', z.coerce.number(), '007'],
      ['trims', z.string().trim(), ' a '],
      ['catches', z.enum(['open']).catch('open'), 'frozen'],
      ['catches as undefined', n.optional().catch(undefined), 'many'],
      ['catches as an array', z.array(n).catch([]), [1, 'two']],
      ['turns into a Date', z.coerce.date(), '2026-01-01'],
      ['turns into a number', z.string().transform(Number), '12'],
      ['turns into a BigInt', z.string().transform(BigInt), '12'],
      ['turns into a Set', z.array(n).transform((list) => new Set(list)), [1, 1, 2]],
      ['turns into a Map', z.record(z.string(), n).transform((all) => new Map(Object.entries(all))), {}],
      ['sorts', z.array(n).transform((list) => list.toSorted()), [2, 3, 1]],
      ['filters', z.array(n).transform((list) => list.filter((one) => one > 1)), [2, 1, 3]],
      ['counts up', z.array(z.object({ n: n.transform((one) => one + 1) })), [{ n: 1 }, { n: 2 }, { n: 3 }]],
      ['renames', z.strictObject({ a_b: n }).transform(({ a_b }) => ({ aB: a_b })), { a_b: 1 }],
    ])('keeps its value if the schema %s it', async (_what, field, value) => {
      const schema = z.object({ n, field });
      expect(await stateAfter(schema, { n: 1, field: value }, count)).toEqual({ n: 2, field: value });
    });

    it.each([
      Counter,
      z.object({ n, id: z.string(), list: z.array(n) }),
      z.object({ n, id: z.coerce.bigint() }),
    ])('keeps numbers as another language wrote them', async (schema) => {
      const stored = ' { "n": 1, "id": 9007199254740993, "list": [1.0,1E3,-0], "far": 1e999 }\n';
      expect(await text(schema, stored, count)).toBe(
        '{"n":2,"id":9007199254740993,"list":[1.0,1E3,-0],"far":1e999}',
      );
    });

    it('keeps a stored number that a new state could not have', async () => {
      const stored = '{"n":1,"at":1760000000123456800}';
      expect(await text(z.object({ n, at: n }), stored, count)).toBe(stored.replace('1', '2'));
    });

    it('keeps its value beside a field that the schema computes from it', async () => {
      const schema = z.object({ n, price: Cents }).transform((one) => ({ ...one, total: one.n * one.price }));
      const once = await stateAfter(schema, { n: 1, price: 5 }, count);
      expect(await stateAfter(schema, once, count)).toMatchObject({ n: 3, price: 5 });
    });

    it('is stored through the toJSON of its instance', async () => {
      class Money {
        #cents: number;
        constructor(cents: number) {
          this.#cents = cents;
        }
        toJSON(): number {
          return this.#cents;
        }
        add(): void {
          this.#cents++;
        }
      }
      const schema = z.object({ n, money: n.transform((cents) => new Money(cents)) });
      expect(await stateAfter(schema, { n: 1, money: 5 }, count)).toEqual({ n: 2, money: 5 });
      const add: Change = (state) => state.money.add() ?? state;
      expect(await stateAfter(schema, { n: 1, money: 5 }, add)).toEqual({ n: 1, money: 6 });
    });

    it('is stored if it is a default', async () => {
      const schema = z.object({ n, list: z.array(z.object({ limit: n.default(5) })), on: n.default(1) });
      const result = await stateAfter(schema, { n: 1, list: [{ x: 7 }] }, count);
      expect(result).toEqual({ n: 2, list: [{ limit: 5, x: 7 }], on: 1 });
    });
  });

  describe('objects in an array', () => {
    const Item = z.object({ id: z.string(), n });
    const [a, b, c] = ['a', 'b', 'c'].map((id, at) => ({ id, n: at + 1, x: id }));
    const fresh = { id: 'd', n: 9 };

    it.each<[string, Change, unknown[]]>([
      ['filters', (list) => list.slice(1), [b, c]],
      ['reorders', (list) => list.reverse(), [c, b, a]],
      ['extends', (list) => [fresh, ...list], [fresh, a, b, c]],
      ['rotates', (list) => [...list.slice(1), fresh], [b, c, fresh]],
      ['replaces', (list) => [list[0], list[1], fresh], [a, b, fresh]],
      ['clones', (list) => structuredClone(list).reverse(), [c, b, a]],
      ['spreads', (list) => list.map(count), [a, b, c].map(count)],
      ['spreads and reorders', (list) => list.slice(1).map(count).reverse(), [c, b].map(count)],
      ['overwrites', (list) => [Object.assign(list[2], fresh)], [{ ...c, ...fresh }]],
    ])('keep their unknown fields if the handler %s them', async (_what, change, expected) => {
      expect(await stateAfter(z.array(Item), [a, b, c], change)).toEqual(expected);
    });

    it('are told apart if they look equal', async () => {
      const stored = [1, 2, 3].map((x) => ({ n: 0, x }));
      expect(await stateAfter(z.array(Counter), stored, (list) => list.reverse())).toEqual(
        stored.toReversed(),
      );
      const result = await stateAfter(z.array(Counter), stored, (list) =>
        list.with(1, Object.assign(list[1], { n: 1 })),
      );
      expect(result).toEqual(stored.with(1, { n: 1, x: 2 }));
    });

    it('keep their unknown fields if the schema sorts them, or puts them into a Map', async () => {
      const sorted = z.array(Item).transform((list) => list.toSorted((one, other) => other.n - one.n));
      expect(await stateAfter(sorted, [a, b, c], (list) => list.slice(1).map(count))).toEqual(
        [b, a].map(count),
      );
      const byId = z.array(Item).transform((list) => new Map(list.map((one) => [one.id, one])));
      expect(await stateAfter(byId, [a, b], (map) => [...map.values(), fresh])).toEqual([a, b, fresh]);
    });

    it('keep their unknown fields as copies in another array', async () => {
      const list = z.array(z.object({ id: n, n, at: n.optional() }));
      const stored = { open: [{ id: 1, n: 5, x: 7 }], done: [] };
      const result = await stateAfter(z.object({ open: list, done: list }), stored, ({ open }) => ({
        open: [{ id: 2, n: 5 }],
        done: [{ ...open[0], at: 3 }],
      }));
      expect(result).toEqual({ open: [{ id: 2, n: 5 }], done: [{ id: 1, n: 5, at: 3, x: 7 }] });
    });
  });

  describe("a handler's change", () => {
    const V1 = z.object({ version: z.literal(1), a: n, b: n });
    const V2 = z.object({ version: z.literal(2), a: n.int(), b: n });
    const Versions = z.union([V2, V1.transform(({ a, b }) => ({ version: 2, a: a * 100, b: b * 100 }))]);

    it('removes a known field, also one with a default, and an entry of a record', async () => {
      const schema = z.object({ a: n.optional(), b: n.default(0), all: z.record(z.string(), n) });
      const result = await stateAfter(schema, { a: 1, b: 2, all: { k: 1 }, x: 7 }, () => ({ all: {} }));
      expect(result).toEqual({ all: {}, x: 7 });
    });

    it.each([
      ['a lenient', z.object({ type: z.literal('b'), b: n }), { x: 7 }],
      ['a strict', z.strictObject({ type: z.literal('b'), b: n }), {}],
      ['a knowing', z.object({ type: z.literal('b'), b: n, x: n.optional() }), {}],
    ])('switches to %s variant of a union', async (_what, variant, kept) => {
      const phase = z.discriminatedUnion('type', [z.object({ type: z.literal('a'), a: n }), variant]);
      const stored = { phase: { type: 'a', a: 1, x: 7 }, x: 8 };
      const result = await stateAfter(z.object({ phase }), stored, () => ({ phase: { type: 'b', b: 2 } }));
      expect(result).toEqual({ phase: { type: 'b', b: 2, ...kept }, x: 8 });
    });

    it('wins against an old field that the schema would read instead', async () => {
      const schema = z.union([z.object({ old: n }).transform(({ old }) => ({ n: old })), Counter]);
      expect(await stateAfter(schema, { old: 1, x: 7 }, count)).toEqual({ n: 2, x: 7 });
    });

    it('is not converted a second time', async () => {
      const result = await stateAfter(Versions, { version: 1, a: 5, b: 7, x: 7 }, (state) => ({
        ...state,
        a: 600,
      }));
      expect(result).toEqual({ version: 2, a: 600, b: 700, x: 7 });
    });

    it('wins against the stored value of an object that the schema has caught', async () => {
      const schema = z.object({ kind: z.literal('a'), n }).catch({ kind: 'a', n: 0 });
      expect(await stateAfter(schema, { kind: 'z', x: 7 }, count)).toEqual({ kind: 'a', n: 1, x: 7 });
    });

    it('is refused if only the stored values would make it fit', async () => {
      const fraction = stateAfter(Versions, { version: 1, a: 5, b: 7 }, (state) => ({ ...state, a: 0.5 }));
      await expect(fraction).rejects.toThrow('the state does not fit');
      const renaming = z.object({ old: n }).transform(({ old }) => ({ n: old }));
      await expect(stateAfter(renaming, { old: 1 }, count)).rejects.toThrow('the state does not fit');
    });

    it.each([new Map(), new Set(), Number.NaN])('is refused with %o, which JSON lacks', async (value) => {
      for (const stored of [{ n: 1 }, { n: 1, x: 7 }])
        await expect(stateAfter(Counter, stored, () => ({ n: 1, value }))).rejects.toThrow(
          "can't be written",
        );
    });

    it('is refused with a circle', async () => {
      const circle: Change = (state) => Object.assign(state, { state });
      await expect(stateAfter(Counter, { n: 1, x: 7 }, circle)).rejects.toThrow("can't be written");
    });

    it('counts as it was at the last call of set', async () => {
      const result = await afterStep(adapt(Counter), '{"n":1,"x":7}', (state) => {
        const counter = state.read() as { n: number };
        const calls = [2, 3].map((n) => state.set(Object.assign(counter, { n })));
        counter.n = 4;
        return Promise.all(calls);
      });
      expect(result).toBe('{"n":3,"x":7}');
    });

    it('is refused if the unknown fields leave no room for it', async () => {
      const large = 'é'.repeat(20_000);
      const result = stateAfter(z.object({ own: z.string() }), { own: '', large }, () => ({ own: large }));
      await expect(result).rejects.toMatchObject({ code: 'MESSAGE_TOO_LARGE' });
    });
  });
});

it('keeps untouched fields when a step reads its state between two calls of set', async () => {
  const result = await afterStep(z.object({ n, price: Cents }), '{"n":1,"price":5,"x":7}', (state) => {
    state.set(count(state.read()));
    state.set(count(state.read()));
  });
  expect(result).toBe('{"n":3,"price":5,"x":7}');
});

it.each([
  ['the output shows all that is stored', '{"at":"2026-01-01T00:00:00.000Z","n":1.5}'],
  ['fields must be kept', '{"at":"2026-01-01T00:00:00.000Z","n":1,"x":7,"y":8}'],
])('set asks the schema once if %s', async (_what, stored) => {
  const validate = vi.fn(z.object({ n, at: z.coerce.date(), on: n.default(1) })['~standard'].validate);
  await afterStep({ '~standard': { version: 1, validate } }, stored, (state) => {
    validate.mockClear();
    state.set(count(state.read()));
  });
  expect(validate).toHaveBeenCalledTimes(1);
});

describe('a value that JSON changes', () => {
  class Secret {
    #cents = 5;
    pay(): number {
      return this.#cents--;
    }
  }

  it.each([
    ['an instance of Secret', new Secret()],
    ['an instance of Float64Array', new Float64Array(1)],
    ['undefined in an array', [undefined]],
    ['undefined in an array', new Array(1)],
    ['a function', { pay() {} }],
    ['a symbol', [Symbol('a')]],
  ])('is refused with its path: %s', async (_what, value) => {
    for (const schema of [z.any(), asynchronous(z.any())])
      await expect(afterStep(schema, '{}', (state) => state.set({ inner: { value } }))).rejects.toThrow(
        'inner.value',
      );
  });

  it('is stored if it comes back, or has chosen its form', async () => {
    const value = { at: new Date(0), url: new URL('file:///a'), none: undefined, bare: Object.create(null) };
    const schema = z.object({
      at: z.coerce.date().optional(),
      url: z.url().optional(),
      bare: z.any().optional(),
    });
    expect(await afterStep(schema, '{}', (state) => state.set(value))).toBe(JSON.stringify(value));
  });
});
