/** Without each part of the detour, work is too slow with a cut link. */
import { expect, test } from 'vitest';
import { mutantLoader } from '../mutants/mistakes.ts';

const mutants = [
  { name: 'no node looks for a detour', file: 'peer/peer-paths.ts', find: 'path.probe(via);', replace: ';' },
  {
    name: 'a node notices a cut only as late as its connections do',
    file: 'peer/link-health.ts',
    find: 'SILENT_TICKS = 4',
    replace: 'SILENT_TICKS = 18',
  },
  {
    name: 'calls that went into the cut link stay open',
    file: 'peer/peer-path.ts',
    find: "if (this.#state === 'up') this.#setState('down');",
    replace: '',
  },
  {
    name: 'calls take no detour',
    file: 'node/wiring.ts',
    find: 'new FramedPeerCalls(paths,',
    replace: 'new FramedPeerCalls(machine.links,',
  },
  {
    name: 'Raft takes no detour',
    file: 'node/wiring.ts',
    find: 'transport: paths,',
    replace: 'transport: arguments[0].links,',
  },
];

const load = mutantLoader<typeof import('./cut-links.ts')>('broker', '../testkit/test/links/cut-links.ts', [
  { mutants },
]);

test.each(mutants)('the simulation of cut links notices that $name', async (mutant) => {
  const { cutLinks, SHORT_SCENARIO } = await load(mutant);
  // cut-links.test.ts shows that this scenario has no violation without a mutant.
  expect((await cutLinks(SHORT_SCENARIO)).violations).toContainEqual(expect.stringMatching(/^too slow/));
});
