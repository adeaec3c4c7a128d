import { expect, it } from 'vitest';
import { TEST_SEED } from '../../../scripts/lib/test-seed.mjs';
import { changes, moves } from './changes.ts';
import { runChaos } from './chaos.ts';

it('loses, repeats and reorders nothing while leaders are killed and topics change under load', async () => {
  const lines: string[] = [];
  const { verdict, handled, counts, problems } = await runChaos({
    seconds: 60,
    seed: TEST_SEED,
    log: (line) => lines.push(line),
  });
  expect(problems).toEqual([]);
  expect(verdict.clean).toBe(true);
  expect(verdict.acknowledged).toBeGreaterThan(1_000);
  expect(handled.acked).toBe(verdict.read);
  const often = { 'groups moved': 100, 'groups ended and begun again': 10 };
  for (const [what, least] of Object.entries(often)) expect(counts.get(what), what).toBeGreaterThan(least);
  const once = [
    'kill a partition leader',
    'kill the meta leader',
    ...[...moves, ...changes].map(({ name }) => name),
  ];
  for (const name of once) {
    const attempts = lines.filter((line) => line.startsWith(name));
    expect(counts.get(name) ?? 0, [name, ...attempts].join('\n')).toBeGreaterThan(0);
  }
}, 240_000);
