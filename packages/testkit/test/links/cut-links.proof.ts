import { afterAll, expect, test } from 'vitest';
import { Bundler } from '../mutants/build.ts';
import type { LinkScenario } from './cut-links.ts';

const bundler = new Bundler('testkit/test/links/cut-links.ts');
const { allCuts, cutLinks } = await bundler.load<typeof import('./cut-links.ts')>();
afterAll(() => bundler.close());

const THREE = [1, 2, 3];
const FIVE = [1, 2, 3, 4, 5];

test.each<Omit<LinkScenario, 'cuts'>>([
  { nodes: 3, spreadsLeaders: true, reachable: THREE },
  { nodes: 3, spreadsLeaders: true, reachable: [2] },
  { nodes: 3, spreadsLeaders: false, reachable: THREE },
  { nodes: 5, spreadsLeaders: true, reachable: FIVE },
])('all work takes at most 3 s with each cut or one-way link: %j', { timeout: 300_000 }, async (scenario) => {
  const { longest, violations } = await cutLinks({
    ...scenario,
    cuts: allCuts(FIVE.slice(0, scenario.nodes)),
  });
  console.log(
    'LONGEST',
    JSON.stringify(scenario),
    JSON.stringify(
      Object.values(longest).reduce((a, b) =>
        Object.fromEntries(Object.keys(a).map((k) => [k, Math.max(a[k] ?? 0, b[k] ?? 0)])),
      ),
    ),
  );
  expect(violations).toEqual([]);
});
