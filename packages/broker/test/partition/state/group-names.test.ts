import fc from 'fast-check';
import { expect, it } from 'vitest';
import { GroupNames } from '../../../src/partition/state/group-names.ts';

/** Many of these numbers have the same low bits. */
const NUMBERS = Array.from({ length: 48 }, (_, at) => (at % 6) + 1_024 * Math.floor(at / 6));

it('finds each group by number and by name, in no more rows than there were groups', () => {
  fc.assert(
    fc.property(fc.array(fc.constantFrom(...NUMBERS), { size: 'medium' }), (changes) => {
      const names = new GroupNames(1);
      const rows = new Map<number, number>();
      for (const group of changes) {
        const name = Buffer.from(`${group}`);
        if (rows.delete(group)) names.remove(group);
        else {
          rows.set(group, names.firstFreeRow());
          names.add(names.firstFreeRow(), group, name, 0, name.length);
        }
        expect(names.rowOf(group)).toBeLessThan(rows.size);
        expect(names.find(name, 0, name.length)).toBe(rows.has(group) ? group : -1);
        expect(NUMBERS.map((one) => names.rowOf(one))).toEqual(NUMBERS.map((one) => rows.get(one) ?? -1));
      }
    }),
  );
});
