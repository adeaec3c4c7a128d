/**
 * Which stored values `set` of a typed step recognises, and what it does when it can't keep one.
 */
import type { StandardSchema } from '@seriatim/client';
import { describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { afterStep, asynchronous } from '../../support/typed-state.ts';

// biome-ignore lint/suspicious/noExplicitAny: each case has another type of state
type State = any;
type Change = (state: State) => unknown;

const [n, s] = [z.number(), z.string()];
const Cents = n.transform((euros) => euros * 100);
const range = (length: number): number[] => Array.from({ length }, (_, at) => at);

async function stateAfter(schema: StandardSchema, stored: unknown, change: Change) {
  return JSON.parse(
    await afterStep(schema, JSON.stringify(stored), (state) => state.set(change(state.read()))),
  );
}

describe('a handler that converts the output back', () => {
  it.each<[StandardSchema, unknown[], unknown[]]>([
    [Cents, [1, 100], [1, 100]],
    [z.object({ p: Cents }), [{ p: 1 }, { p: 100 }], [{ p: 1 }, { p: 100 }]],
    [n.transform((one) => one - 1), [1, 2, 3], [1, 2, 3]],
  ])('stores what it gives (%#)', async (element, stored, given) => {
    expect(await stateAfter(z.array(element as typeof n), stored, () => given)).toEqual(given);
  });

  it.each<[StandardSchema, unknown[], unknown[]]>([
    [Cents, [1, 100], [100]],
    [Cents, [1], [100, 1]],
    [Cents, [1, 2], [2, 100]],
    [n.transform((one) => one - 1), [1, 2, 3], [0, 1]],
  ])('fails if an element might be input or output (%#)', async (element, stored, given) => {
    await expect(stateAfter(z.array(element as typeof n), stored, () => given)).rejects.toThrow(
      'stored field [0]',
    );
  });

  it('keeps each unknown field with its element', async () => {
    const stored = [1, 100].map((p) => ({ p, x: p }));
    expect(await stateAfter(z.array(z.object({ p: Cents })), stored, () => [{ p: 1 }, { p: 100 }])).toEqual(
      stored,
    );
  });
});

describe('an unknown field', () => {
  it('stays with a changed copy at the place of its element', async () => {
    const schema = z.array(z.object({ sku: s, n }));
    const result = await stateAfter(schema, [{ sku: 'A', n: 1, paid: true }], ([line]) => [
      { ...line, n: 2 },
    ]);
    expect(result).toEqual([{ sku: 'A', n: 2, paid: true }]);
  });

  it('fails the step if the element at its place shares nothing with its own', async () => {
    const result = stateAfter(z.array(z.object({ at: n, n })), [{ at: 2, n: 20, paid: true }], () => [
      { at: 3, n: 99 },
    ]);
    await expect(result).rejects.toThrow('the stored field [0].paid would be lost');
  });

  it('goes silently with an element that is plainly removed', async () => {
    expect(await stateAfter(z.array(z.object({ n })), [{ n: 1, x: 7 }], () => [])).toEqual([]);
    expect(await stateAfter(z.array(z.object({ id: n })), [{ id: 1, x: 7 }], () => [{ id: 2 }])).toEqual([
      { id: 2 },
    ]);
  });

  it('fails the step if its object has moved, and another one without an id has its place', async () => {
    const Login = z.object({ user: s }).optional();
    const stored = { current: { user: 'ann', admin: true } };
    const result = stateAfter(z.object({ current: Login, previous: Login }), stored, ({ current }) => ({
      current: { user: 'bob' },
      previous: current,
    }));
    await expect(result).rejects.toThrow('the stored field current.admin would be lost');
  });

  it('follows the very object through a list that is reordered and changed', async () => {
    const stored = [1, 2, 3].map((one) => ({ n: one, x: one }));
    const result = await stateAfter(z.array(z.object({ n })), stored, (list) => {
      for (const line of list) line.n = 0;
      return list.reverse();
    });
    expect(result).toEqual([3, 2, 1].map((x) => ({ n: 0, x })));
  });

  it('follows the whole state into a field of the new one', async () => {
    const schema = z.object({ n, before: z.object({ n }).optional() });
    const result = await stateAfter(schema, { n: 1, x: 7 }, (before) => ({ n: 2, before }));
    expect(result).toEqual({ n: 2, before: { n: 1, x: 7 }, x: 7 });
  });

  const Orders = z.array(z.object({ id: n, status: s, at: n, price: Cents }));
  const Lists = z.object({ open: Orders, done: Orders });
  const order = { id: 1, status: 'open', at: 1, price: 5 };
  const lists = { open: [{ ...order, frozen: true }], done: [] };

  it('follows a copy with its id to another list, however much that has changed', async () => {
    const change = { status: 'done', at: 2 };
    const result = await stateAfter(Lists, lists, ({ open }) => ({
      open: [],
      done: [{ ...open[0], ...change }],
    }));
    expect(result).toEqual({ open: [], done: [{ ...order, ...change, frozen: true }] });
  });

  it('stays away from an object with the same id in another list while its own remains', async () => {
    const result = await stateAfter(Lists, lists, (state) => ({ ...state, done: [order] }));
    expect(result).toEqual({ ...lists, done: [order] });
  });

  it('stays with its element if the schema maps its values onto those of another', async () => {
    const status = s.transform((one) => ({ new: 'open', open: 'active' })[one] ?? one);
    const stored = [
      { status: 'new', n: 1, x: 'A' },
      { status: 'open', n: 2, x: 'B' },
    ];
    const result = await stateAfter(z.array(z.object({ status, n })), stored, (list) => {
      list[0].n = 9;
      return list;
    });
    expect(result).toEqual([{ ...stored[0], n: 9 }, stored[1]]);
  });
});

describe('an untouched value', () => {
  const Line = z.object({ n, price: Cents }).transform((one) => ({ ...one, total: one.n * one.price }));

  it.each<[string, Change]>([
    ['leaves out', ({ price }) => ({ n: 2, price })],
    ['computes too', (line) => ({ ...line, n: 2, total: 2 * line.price })],
  ])('is not converted again for a computed field that the handler %s', async (_what, change) => {
    for (const unknown of [{}, { x: 7 }]) {
      const result = await stateAfter(Line, { n: 1, price: 5, ...unknown }, change);
      expect(result).toMatchObject({ n: 2, price: 5, ...unknown });
    }
  });

  it('is not converted again if the handler appends to its array', async () => {
    expect(await stateAfter(z.array(Cents), [1, 100], (list) => [...list, 7])).toEqual([1, 100, 7]);
  });

  it('is refused as an instance, whose private fields might have changed', async () => {
    class Money {
      #cents = 5;
      add(): number {
        return ++this.#cents;
      }
    }
    const schema = z.object({ money: n.transform(() => new Money()) });
    await expect(stateAfter(schema, { money: 5 }, (state) => state.money.add() && state)).rejects.toThrow(
      'money',
    );
  });
});

describe('an output of a class', () => {
  const Fields = z.object({ holds: z.record(s, n), lines: z.array(z.object({ id: n })) });
  const stored = { holds: { a: 1, b: 2 }, lines: [{ id: 1, x: 7 }] };
  const given = { holds: { b: 2 }, lines: [{ id: 1 }, { id: 2 }] };

  it('shows through its public fields what the schema has read', async () => {
    class Account {
      get total(): number {
        return 0;
      }
    }
    const schema = Fields.transform((fields) => Object.assign(new Account(), fields));
    expect(await stateAfter(schema, stored, () => given)).toEqual({
      holds: { b: 2 },
      lines: [{ id: 1, x: 7 }, { id: 2 }],
    });
  });

  it('fails the step if it shows nothing, and the new state lacks a stored field', async () => {
    const schema = z.object({ inner: Fields.transform(() => new WeakSet()) });
    await expect(stateAfter(schema, { inner: stored }, () => ({ inner: given }))).rejects.toThrow(
      'stored field inner',
    );
  });
});

describe('a removal', () => {
  it('is not undone by the stored value of an object that the schema has renamed', async () => {
    const user = z.union([z.object({ a_b: n }).transform((one) => ({ aB: one.a_b })), z.object({ aB: n })]);
    const result = await stateAfter(z.object({ user }), { user: { a_b: 1, ssn: 'x' } }, (state) => ({
      user: { ...state.user, ssn: undefined },
    }));
    expect(result.user).not.toHaveProperty('ssn');
    const strict = user.options[0];
    expect(await stateAfter(strict, { a_b: 1, ssn: 'x' }, (one) => ({ ...one, ssn: undefined }))).toEqual({
      a_b: 1,
      aB: 1,
    });
  });

  it('is not undone by an old field where the fallback is random', async () => {
    let serial = 0;
    const schema = z
      .object({ n, token: s.optional(), old: s.optional() })
      .transform(({ n, token, old }) => ({ n, token: token ?? old ?? `random ${serial++}` }));
    expect(await stateAfter(schema, { n: 1, old: 'revoked', x: 7 }, () => ({ n: 2 }))).toEqual({
      n: 2,
      x: 7,
    });
  });
});

describe('a second call of set', () => {
  it('can go back to the state that the step has read first', async () => {
    const stored = '{"list":[{"id":1,"p":5,"x":7}]}';
    const result = await afterStep(
      z.object({ list: z.array(z.object({ id: n, p: Cents })) }),
      stored,
      (state) => {
        const before = state.read();
        state.set({ list: [] });
        state.read();
        state.set(before);
      },
    );
    expect(result).toBe(stored);
  });

  const Caught = z.object({ phase: z.enum(['open']).catch('open'), note: s.optional().catch(undefined) });
  const stored = { phase: 'frozen', note: 5, x: 7 };
  const phase = 'open';

  it.each([
    ['does not bring a removed field back', { phase, x: undefined }, { phase }, { phase: 'frozen', note: 5 }],
    ['stores a fallback value', { phase: undefined }, { phase }, { ...stored, phase }],
    [
      'removes a value that reads as undefined',
      { phase, note: '' },
      { phase, note: undefined },
      { phase: 'frozen', x: 7 },
    ],
  ])('%s', async (_what, first, second, expected) => {
    const result = await afterStep(Caught, JSON.stringify(stored), (state) => {
      state.read();
      state.set(first);
      state.read();
      state.set(second);
    });
    expect(JSON.parse(result)).toEqual(expected);
  });
});

describe('the work of set', () => {
  function counting(schema: StandardSchema) {
    const validate = vi.fn(schema['~standard'].validate);
    const counted: StandardSchema = { '~standard': { version: 1, validate } };
    return { counted, callsOfSet: () => validate.mock.calls.length - 1 };
  }

  it('is three calls of the schema if each of 1,000 elements has a conflict', async () => {
    const Old = z
      .object({ id: n, v: z.literal(1), c: n })
      .transform((one) => ({ ...one, v: 2, c: one.c * 100 }));
    const { counted, callsOfSet } = counting(
      z.array(z.union([z.object({ id: n, v: z.literal(2), c: n }), Old])),
    );
    const stored = range(1_000).map((id) => ({ id, v: 1, c: 1, x: id }));
    const result = await stateAfter(counted, stored, (list) =>
      list.map((one: object) => ({ ...one, c: 101 })),
    );
    expect(result).toEqual(stored.map((one) => ({ ...one, v: 2, c: 101 })));
    expect(callsOfSet()).toBe(3);
  });

  it('is five calls if it clears a record whose keys the schema changes', async () => {
    const { counted, callsOfSet } = counting(z.object({ all: z.record(s.toLowerCase(), n) }));
    const all = Object.fromEntries(range(400).map((at) => [`K${at}`, 1]));
    expect(await stateAfter(counted, { all, x: 7 }, () => ({ all: {} }))).toEqual({ all: {}, x: 7 });
    expect(callsOfSet()).toBe(5);
  });

  it("is one call if the handler's own value is too large", async () => {
    const { counted, callsOfSet } = counting(z.object({ own: s }));
    const result = stateAfter(counted, { own: '', x: 7 }, () => ({ own: 'y'.repeat(66_000) }));
    await expect(result).rejects.toMatchObject({ code: 'MESSAGE_TOO_LARGE' });
    expect(callsOfSet()).toBe(1);
  });

  it('is one call for 2,000 copies that share an id', async () => {
    const list = z.array(z.object({ id: n, n }));
    const { counted, callsOfSet } = counting(z.object({ a: list, b: list }));
    const known = range(2_000).map((at) => ({ id: 1, n: at }));
    const stored = { a: known.map((one) => ({ ...one, x: 7 })), b: [] };
    expect(await stateAfter(counted, stored, () => ({ a: [], b: known }))).toEqual({ a: [], b: stored.a });
    expect(callsOfSet()).toBe(1);
  });
});

it('an asynchronous schema does not lift the size limit', async () => {
  const schema = asynchronous(z.object({ own: s, text: s.transform((text) => text.length) }));
  const stored = { own: '', text: 'x'.repeat(40_000) };
  const result = stateAfter(schema, stored, (state) => ({ ...state, own: 'y'.repeat(40_000) }));
  await expect(result).rejects.toMatchObject({ code: 'MESSAGE_TOO_LARGE' });
});

it('keeps the elements that the schema filters out of a changed list', async () => {
  const list = z.array(s).transform((all) => all.filter((one) => one !== 'new'));
  expect(await stateAfter(list, ['new', 'old'], () => ['other'])).toEqual(['other', 'new']);
});

describe('64-bit numbers after a shift', () => {
  const [a, b, nearB] = ['1134567890123456789', '1234567890123456789', '1234567890123456790'];
  const shifted = (ids: string[]): Promise<string> =>
    afterStep(z.object({ ids: z.array(s) }), `{"ids":[${ids}]}`, (step) => {
      const state: State = step.read();
      state.ids.shift();
      step.set(state);
    });

  it.each([[[a, b]], [[a, b, nearB]], [[b, nearB]]])('keep their digits (%#)', async (ids) => {
    expect(await shifted(ids)).toBe(`{"ids":[${ids.slice(1)}]}`);
  });
});
