import { afterAll, expect, test } from 'vitest';
import { Bundler } from '../mutants/build.ts';
import type { LinkScenario } from './cut-links.ts';

const bundler = new Bundler('testkit/test/links/cut-links.ts');
const { allCuts, cutLinks, FREE_CLIENTS, staggeredCut } =
  await bundler.load<typeof import('./cut-links.ts')>();
afterAll(() => bundler.close());

const THREE = [1, 2, 3];
const FIVE = [1, 2, 3, 4, 5];

test.each<Omit<LinkScenario, 'cuts'>>([
  { nodes: 3, reachable: THREE },
  { nodes: 3, reachable: [2] },
  { nodes: 5, reachable: FIVE },
])('all work takes at most 3 s with each cut or one-way link: %j', { timeout: 300_000 }, async (scenario) => {
  const { violations } = await cutLinks({
    ...scenario,
    cuts: allCuts(FIVE.slice(0, scenario.nodes)),
  });
  expect(violations).toEqual([]);
});

test('all work takes at most 3 s when a node loses its links in turn', { timeout: 300_000 }, async () => {
  const cuts = THREE.flatMap((node) => {
    const [one, other] = THREE.filter((id) => id !== node) as [number, number];
    return [staggeredCut(node, one, other), staggeredCut(node, other, one)];
  });
  expect((await cutLinks({ ...FREE_CLIENTS, cuts })).violations).toEqual([]);
});
