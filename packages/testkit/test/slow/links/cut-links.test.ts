import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { WORK_KINDS } from '../../../src/mixed-load/mixed-load.ts';
import { cutLinks, FREE_CLIENTS, SHORT_SCENARIO, staggeredCut } from '../../links/cut-links.ts';
import { withWorkScene } from '../work/simulated-worker.ts';

const KINDS = WORK_KINDS.toSorted();
const [ONE, TWO] = [1, 2] as [NodeId, NodeId];

// cut-links.proof.ts cuts every link, also among five nodes.
test('all work takes at most 3 s with a cut or one-way link, for a client of only one node', async () => {
  const { longest, violations } = await cutLinks(SHORT_SCENARIO);
  expect(violations).toEqual([]);
  expect(Object.values(longest).map((kinds) => Object.keys(kinds).sort())).toEqual(Array(8).fill(KINDS));
});

test('all work takes at most 3 s when a node loses one link, and then its detour', async () => {
  const cuts = [staggeredCut(2, 1, 3), staggeredCut(1, 2, 3)];
  const { longest, violations } = await cutLinks({ ...FREE_CLIENTS, cuts });
  expect(violations).toEqual([]);
  expect(Object.values(longest).map((kinds) => Object.keys(kinds).sort())).toEqual(Array(4).fill(KINDS));
});

test.each([
  ['has a detour', [], 'Their traffic goes through node 3.'],
  ['has no detour', [TWO], 'There is no detour, so calls between them fail.'],
])('the overview names a cut link that %s, until it is healed', (_, withoutDetours, consequence) =>
  withWorkScene({}, async ({ simulation: { world }, node, sleep }) => {
    const findingsAt = async (id: number): Promise<string[]> => {
      const { answer, process } = node(id);
      const { overview } = await answer('GetOverview', { topic: '', name: '' }, process.clock.now() + 5_000);
      const findings = overview?.findings.filter(({ runbook }) => runbook === 1 || runbook === 21);
      return findings?.map(({ problem }) => problem) ?? ['no overview'];
    };
    for (const id of withoutDetours) world.withoutDetours.add(id);
    await sleep(2_000);
    world.network.cut(ONE, TWO);
    world.network.cut(TWO, ONE);
    await sleep(5_000);
    for (const id of [1, 2, 3]) {
      expect(await findingsAt(id)).toEqual([
        `The link between node 1 and node 2 does not work. ${consequence}`,
      ]);
    }
    world.network.heal();
    await sleep(7_000);
    expect(await findingsAt(1)).toEqual([]);
  }),
);
