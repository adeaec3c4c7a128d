/**
 * Random handlers change random states. A model applies the same changes to the stored values, and
 * knows all their fields. The merge sees only what a schema shows, and must come to the same state.
 */
import fc from 'fast-check';
import * as v from 'valibot';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { afterStep, asynchronous } from '../support/typed-state.ts';

interface Item {
  id: string;
  count: number;
  note?: string;
  box: { size: number };
}
type Lists = Record<'open' | 'done', Item[]>;

const ZodItem = z.object({
  id: z.string(),
  count: z.number(),
  note: z.string().optional(),
  price: z.number().transform((euros) => euros * 100),
  phase: z.enum(['new', 'old']).catch('new'),
  tags: z.array(z.string()).transform((tags) => new Set(tags)),
  box: z.object({ size: z.number() }),
});
const ValibotItem = v.object({
  id: v.string(),
  count: v.number(),
  note: v.optional(v.string()),
  price: v.pipe(v.number(), v.transform(String)),
  phase: v.fallback(v.picklist(['new', 'old']), 'new'),
  tags: v.array(v.string()),
  box: v.object({ size: v.number() }),
});
const ZodLists = z.object({ open: z.array(ZodItem), done: z.array(ZodItem) });

const unknownFields = fc.dictionary(
  fc.constantFrom('x', 'y', '__proto__', 'constructor', 'a"b', ''),
  fc.jsonValue({ maxDepth: 2 }),
  { maxKeys: 3 },
);
const withUnknown = <Known>(known: fc.Arbitrary<Known>) =>
  fc.tuple(unknownFields, known).map(([unknown, fields]) => ({ ...unknown, ...fields }));
const small = fc.nat(2);
const items = fc.array(
  withUnknown(
    fc.record({
      count: small,
      note: fc.constantFrom('a', 'b'),
      price: fc.constantFrom(1, 100, 10_000),
      phase: fc.constantFrom('new', 'old', 'frozen'),
      tags: fc.array(fc.constantFrom('p', 'q'), { maxLength: 3 }),
      box: withUnknown(fc.record({ size: small })),
    }),
  ),
  { maxLength: 5 },
);
const states = withUnknown(fc.record({ open: items, done: items })).map((state) => ({
  ...state,
  open: state.open.map((item, at) => ({ ...item, id: `o${at}` })),
  done: state.done.map((item, at) => ({ ...item, id: `d${at}` })),
}));

const edit = (list: Item[], at: number, change: (item: Item) => Item): Item[] =>
  list.map((item, index) => (index === at ? change(item) : item));

/** `serial` differs for each change of a step. */
const CHANGES: Record<string, (list: Item[], at: number, serial: number) => Item[]> = {
  filter: (list, at) => list.filter((_, index) => index !== at),
  reverse: (list) => list.reverse(),
  sort: (list) => list.toSorted((a, b) => a.count - b.count),
  copyAll: (list) => list.map((item) => ({ ...item, box: { ...item.box } })),
  spread: (list, at) => edit(list, at, (item) => ({ ...item, count: item.count + 1 })),
  mutate: (list, at) => edit(list, at, (item) => Object.assign(item, { note: 'changed' })),
  nested: (list, at) => edit(list, at, (item) => ({ ...item, box: { ...item.box, size: 9 } })),
  removeField: (list, at) => edit(list, at, ({ note: _note, ...rest }) => rest),
  insert(list, at, serial) {
    const item = { id: `n${serial}`, count: 0, price: 100, phase: 'new', tags: [], box: { size: 0 } };
    return list.toSpliced(at, 0, item);
  },
};
const steps = fc.record({
  moves: fc.boolean(),
  changes: fc.array(fc.tuple(fc.constantFrom(...Object.keys(CHANGES)), fc.nat(4)), { maxLength: 5 }),
});

function handle(state: Lists, step: { moves: boolean; changes: [string, number][] }, first: number): Lists {
  let { open } = state;
  if (step.moves) state.done.push(...open.splice(0, 1));
  for (const [index, [name, at]] of step.changes.entries()) open = CHANGES[name](open, at, first + index);
  return { ...state, open };
}

/** JSON with sorted fields. A matcher would take `constructor` and `__proto__` for special. */
const sorted = (value: unknown): string =>
  JSON.stringify(value, (_key, part) =>
    typeof part !== 'object' || part === null || Array.isArray(part)
      ? part
      : Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1))),
  );

it.each([
  ['zod', ZodLists],
  ['valibot', v.object({ open: v.array(ValibotItem), done: v.array(ValibotItem) })],
  ['an asynchronous schema', asynchronous(ZodLists)],
])('steps with %s change only what their handlers touch', async (_name, schema) => {
  const property = fc.asyncProperty(
    states,
    fc.array(steps, { minLength: 1, maxLength: 3 }),
    fc.constantFrom(0, 2),
    async (initial, plan, indent) => {
      let stored = JSON.stringify(initial, null, indent);
      for (const [index, step] of plan.entries()) {
        const expected = handle(JSON.parse(stored), step, 10 * index);
        stored = await afterStep(schema, stored, (state) =>
          state.set(handle(state.read() as Lists, step, 10 * index)),
        );
        expect(sorted(JSON.parse(stored))).toBe(sorted(expected));
      }
    },
  );
  await fc.assert(property, { numRuns: 200 });
});

it('a handler that converts the output back stores its values, or fails with a path', async () => {
  const schema = z.array(z.object({ price: z.number().transform((euros) => euros * 100) }));
  const prices = fc.array(fc.constantFrom(1, 2, 100, 200, 10_000), { maxLength: 5 });
  const property = fc.asyncProperty(prices, prices, fc.nat(2), async (stored, added, removed) => {
    const expected = [...stored.slice(removed), ...added];
    // Nothing tells this from a handler that passes the output back.
    fc.pre(stored.length === 0 || stored.some((price, at) => expected[at] !== price * 100));
    const json = JSON.stringify(stored.map((price) => ({ price, was: price })));
    const after = await afterStep(schema, json, (state) => {
      const euros = (state.read() as { price: number }[]).map(({ price }) => price / 100);
      state.set([...euros.slice(removed), ...added].map((price) => ({ price })));
    }).catch((error: Error) => {
      // A list that has only grown is never in doubt.
      expect([removed > 0, error.message]).toEqual([true, expect.stringMatching(/^the stored field \[\d\]/)]);
    });
    if (after === undefined) return;
    const result: { price: number; was?: number }[] = JSON.parse(after);
    expect(result.map(({ price }) => price)).toEqual(expected);
    // A new element at the place of a removed one counts as a change of that one.
    if (removed === 0 || added.length === 0)
      expect(result.filter(({ price, was = price }) => was !== price)).toEqual([]);
  });
  await fc.assert(property, { numRuns: 1_000 });
});

it('a step that passes any state back leaves it as it is, whatever the schema makes of it', async () => {
  const schemas = fc.constantFrom(
    z.any(),
    z.object({}).catch({}),
    z.array(z.number().catch(0)).catch([]),
    z.record(z.string(), z.coerce.boolean()).catch({}),
    z.any().transform((value) => JSON.stringify(value)),
  );
  const property = fc.asyncProperty(schemas, fc.json(), async (schema, stored) => {
    const result = await afterStep(schema, stored, (state) => state.set(state.read()));
    expect(sorted(JSON.parse(result))).toBe(sorted(JSON.parse(stored)));
  });
  await fc.assert(property, { numRuns: 500 });
});
