import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { GroupTable } from '../../src/tables/group-table.ts';
import { PagedMap } from '../../src/tables/shared-pages.ts';

const columns = { partition: 'u16', epoch: 'f64' } as const;
const GROUPS = 6_000;

/** Changes a table as routes that come and go do. */
function change(table: GroupTable<typeof columns>, choices: readonly number[]): void {
  for (const choice of choices) {
    const key = Buffer.from(`group-${choice % (2 * GROUPS)}`.padEnd(30, '.'));
    const number = table.find(key, 0, key.length);
    if (number >= 0 && choice % 3 === 0) table.remove(number);
    else table.column('epoch').set(table.insert(key, 0, key.length), choice);
  }
}

describe('the image of a table', () => {
  test('is that of the moment it was asked for, whatever changes while it is taken', () => {
    const choices = fc.array(fc.nat({ max: 1_000_000 }), { minLength: 200, maxLength: 1_500 });
    fc.assert(
      fc.property(fc.array(choices, { minLength: 4, maxLength: 12 }), (turns) => {
        const table = new GroupTable({ columns });
        change(
          table,
          Array.from({ length: GROUPS }, (_, at) => at * 7 + 1),
        );
        const expected = Buffer.concat([...table.image()]);
        const image = table.image()[Symbol.iterator]();
        const taken: Uint8Array[] = [];
        // Others begin in between: each is of its own moment.
        const others: { readonly expected: Buffer; readonly image: Iterable<Uint8Array> }[] = [];
        for (const turn of turns) {
          const chunk = image.next();
          if (chunk.done !== true) taken.push(chunk.value);
          // Neighbours go together, so that pages of keys become free and are written again.
          for (const number of [...table.numbers()].slice(0, 2_000)) table.remove(number);
          change(table, turn);
          others.push({ expected: Buffer.concat([...table.image()]), image: table.image() });
        }
        for (let chunk = image.next(); chunk.done !== true; chunk = image.next()) taken.push(chunk.value);
        expect(Buffer.concat(taken).equals(expected)).toBe(true);
        for (const other of others) {
          expect(Buffer.concat([...other.image]).equals(other.expected)).toBe(true);
        }
      }),
      { numRuns: 5 },
    );
  });
});

describe('a map in pages', () => {
  test('behaves like a map, and its copies go their own ways', () => {
    const step = fc.record({
      key: fc.nat({ max: 600 }),
      value: fc.nat(),
      action: fc.constantFrom('set', 'change', 'delete', 'copy'),
    });
    fc.assert(
      fc.property(fc.array(step, { minLength: 100, maxLength: 400 }), (steps) => {
        const entries = (map: Iterable<readonly [number, number[]]>) =>
          [...map].map(([key, values]) => [key, [...values]]).sort(([a], [b]) => Number(a) - Number(b));
        let map = new PagedMap((values: number[]) => [...values]);
        const model = new Map<number, number[]>();
        const copies: { readonly map: PagedMap<number[]>; readonly expected: unknown }[] = [];
        for (const { key, value, action } of steps) {
          if (action === 'set') {
            map.set(key, [value]);
            model.set(key, [value]);
          } else if (action === 'change') {
            map.change(key)?.push(value);
            model.get(key)?.push(value);
          } else if (action === 'delete') {
            map.delete(key);
            model.delete(key);
          } else {
            // The copy is the one that changes every second time.
            const copy = map.copy();
            copies.push({ map: value % 2 === 0 ? copy : map, expected: entries(model) });
            if (value % 2 === 1) map = copy;
          }
          expect(map.get(key)).toEqual(model.get(key));
          expect(map.size).toBe(model.size);
        }
        expect([...map.entries()].map(([key]) => key)).toEqual([...model.keys()].sort((a, b) => a - b));
        expect(entries(map.entries())).toEqual(entries(model));
        for (const copy of copies) expect(entries(copy.map.entries())).toEqual(copy.expected);
      }),
      { numRuns: 30 },
    );
  });
});
