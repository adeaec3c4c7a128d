import { expect, it } from 'vitest';
import { repository } from '../../support/source-files.ts';
import { exportedTypes } from './exported-types.ts';
import { brokenLines, offerOf, recordedLines } from './public-api.ts';

const ADVICE = `These lines of test/always/compatibility/public-api.txt are not true any more, so programs may break.
Keep the old name or type beside the new one, and mark it as deprecated: see docs/reference/versions.md.`;

it('offers all that the record of the public API lists', async () => {
  const recorded = recordedLines();
  const kinds = new Set(recorded.map((line) => line.split(' ')[0]));
  expect([...kinds].join(' ')).toBe(
    'cli client command json metric opentelemetry postgres proto protocol route script setting testing variable',
  );
  expect(brokenLines(recorded, await offerOf(repository)), ADVICE).toEqual([]);
});

it('exports each type that a method of the client returns', () => {
  expect(exportedTypes(repository).unexported).toEqual([]);
});

it('takes a removal, another type and a new requirement for a break, and nothing else', () => {
  const recorded = ['A.gone: string', 'A.size: number', 'f(0) requires {a}', 'g(0) requires {a,b}', 'B.x: 1'];
  const lines = ['A.new: string', 'A.size: string', 'f(0) requires {a,b}', 'g(0) requires {b}'];
  expect(brokenLines(recorded, { lines, implied: ['B.x: 1'] })).toEqual(recorded.slice(0, 3));
});
