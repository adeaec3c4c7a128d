import fc from 'fast-check';
import { expect, test } from 'vitest';
import { DueTree, NEVER } from '../../../../src/partition/state/timers/due-tree.ts';

test('a DueTree gives its rows like a sorted list, also after a search that stopped early', () => {
  const time = fc.oneof({ arbitrary: fc.nat(9), weight: 3 }, fc.constant(NEVER));
  const steps = fc.array(fc.tuple(fc.oneof(fc.nat(8), fc.nat(600)), time, time), { size: 'medium' });
  fc.assert(
    fc.property(steps, (all) => {
      const tree = new DueTree();
      const model = new Map<number, number>();
      for (const [row, due, until] of all) {
        tree.set(row, due);
        model.set(row, due);
        const expected = [...model]
          .filter(([, one]) => one <= until && one !== NEVER)
          .sort((a, b) => a[1] - b[1] || a[0] - b[0])
          .map(([one]) => one);
        const [first] = tree.rows(until);
        expect([first, ...tree.rows(until)]).toEqual([expected[0], ...expected]);
        expect(tree.first).toBe(Math.min(...model.values()));
      }
    }),
    { numRuns: 30 },
  );
});
