/** What the paths between nodes promise, and the mistakes that break each promise. */
import type { NodeId } from '@seriatim/multiraft';
import { expect } from 'vitest';
import type { Mistake } from '../../../testkit/test/mutants/mistakes.ts';
import { encodeEnvelope } from '../../src/peer/path-frames.ts';
import type { PathNodes } from '../peer/path-nodes.ts';

type Library = { readonly PathNodes: typeof PathNodes };

const [ONE, TWO, THREE] = [1, 2, 3] as [NodeId, NodeId, NodeId];
const PATH = 'peer/peer-path.ts';
const PATHS = 'peer/peer-paths.ts';
const HEALTH = 'peer/link-health.ts';

/** Nodes 1 and 2 have a detour. */
async function withDetour(library: Library, count = 3): Promise<PathNodes> {
  const nodes = await library.PathNodes.connected(count);
  nodes.cut(1, 2);
  await nodes.pass(2_000);
  expect([nodes.via(1, 2), nodes.via(2, 1)]).not.toContain(null);
  for (const id of nodes.members) nodes.takeEvents(id);
  return nodes;
}

export const pathMistakes: readonly Mistake<Library>[] = [
  {
    title: 'both ends of a one-way link take a detour within 900 ms, and report it as down and up',
    async check(library) {
      for (const [from, to] of [[ONE, TWO] as const, [TWO, ONE] as const]) {
        const nodes = await library.PathNodes.connected();
        nodes.network.cut(from, to);
        await nodes.pass(900);
        for (const text of ['a', 'b', 'c']) nodes.send(from, to, 'bulk', text);
        nodes.send(to, from, 'control', 'd');
        await nodes.pass(10_000);
        const texts = ['down', 'up', 'bulk a', 'bulk b', 'bulk c'];
        expect(nodes.takeEvents(to)).toEqual(texts.map((text) => `${from} ${text}`));
        expect(nodes.takeEvents(from)).toEqual([`${to} down`, `${to} up`, `${to} control d`]);
        expect(nodes.takeEvents(3)).toEqual([]);
      }
    },
    mutants: [
      { file: PATH, find: 'if (isNewer) this.#change(epoch, via);', replace: '' },
      { file: PATH, find: "if (this.#state === 'up') this.#setState('down');", replace: '' },
    ],
  },
  {
    title: 'a link is used again when it has worked for 5 s, and no frame falls into the change',
    async check(library) {
      const nodes = await withDetour(library);
      for (let round = 0; round < 4; round++) {
        nodes.network.heal();
        await nodes.pass(3_000);
        nodes.cut(1, 2);
        await nodes.pass(2_000);
      }
      expect(nodes.takeEvents(1)).toEqual([]);
      for (const [from, to] of [[1, 2] as const, [2, 1] as const]) {
        nodes.node(from).paths.onPeerState((_, state) => state === 'up' && nodes.send(from, to, 'bulk', 'a'));
      }
      nodes.network.heal();
      await nodes.pass(6_000);
      expect([nodes.via(1, 2), nodes.via(2, 1)]).toEqual([null, null]);
      expect(nodes.takeEvents(1)).toEqual(['2 down', '2 up', '2 bulk a']);
      expect(nodes.takeEvents(2)).toEqual(['1 down', '1 up', '1 bulk a']);
    },
    mutants: [
      { file: PATH, find: 'this.link.isHealed ||', replace: '' },
      { file: PATH, find: 'this.link.isHealed ||', replace: 'this.link.works ||' },
      {
        file: PATH,
        find: 'if (this.#detour === null) this.#sendBeacon(channel);',
        replace: 'if (!this.#detour);',
      },
    ],
  },
  {
    title: 'frames that waited in the cut link do not arrive after those of the detour',
    async check(library) {
      const nodes = await withDetour(library);
      nodes.network.heal();
      nodes.send(1, 2, 'bulk', 'new');
      await nodes.pass(100);
      expect(nodes.node(1).links.send(TWO, 'bulk', [Buffer.from('old')])).toBe(true);
      await nodes.pass(100);
      expect(nodes.takeEvents(2)).toEqual(['1 bulk new']);
    },
    mutants: [{ file: PATHS, find: 'else if (this.via(sender) === null)', replace: 'else' }],
  },
  {
    title: 'both ends learn of a frame that the third node has lost',
    async check(library) {
      const nodes = await withDetour(library);
      nodes.loses = (from, frame) => from === 3 && frame.includes('lost');
      nodes.send(1, 2, 'bulk', 'lost');
      await nodes.pass(300);
      expect([nodes.takeEvents(1), nodes.takeEvents(2)]).toEqual([
        ['2 down', '2 up'],
        ['1 down', '1 up'],
      ]);
    },
    mutants: [{ file: PATH, find: 'sequence !== detour.expected[channel]', replace: 'false' }],
  },
  {
    title: 'a detour hides no death',
    async check(library) {
      const nodes = await withDetour(library);
      nodes.kill(2);
      await nodes.pass(900);
      expect(nodes.takeEvents(1)).toEqual(['2 down']);
      await nodes.pass(5_000);
      expect(nodes.takeEvents(1)).toEqual([]);
    },
    mutants: [{ file: PATH, find: 'detour.silentTicks += 1;', replace: '' }],
  },
  {
    title: 'a node that starts behind a cut link gets a detour, unless its disk is an old copy',
    async check(library) {
      const nodes = await withDetour(library);
      for (const id of [1, 2]) nodes.kill(id);
      nodes.start(1, 6);
      nodes.start(2, 4);
      await nodes.pass(5_000);
      expect([nodes.takeEvents(1), nodes.state(2, 1)]).toEqual([['3 up'], 'down']);
      nodes.kill(2);
      nodes.start(2, 7);
      await nodes.pass(2_500);
      expect([nodes.state(1, 2), nodes.state(2, 1), nodes.asked.has(7)]).toEqual(['up', 'up', true]);
    },
    mutants: [
      { file: PATH, find: 'if (reason === null) this.#noteBoot', replace: 'if (true) this.#noteBoot' },
      { file: PATH, find: 'if (bootNumber === this.#admittedBoot) return true;', replace: 'return true;' },
    ],
  },
  {
    title: 'a second process with the id of a connected node is not admitted through a detour',
    async check(library) {
      const nodes = await library.PathNodes.connected();
      const probe = encodeEnvelope({ type: 'probe', from: 2, to: 1, bootNumber: 9, epoch: 0, sequence: 0 });
      nodes.node(2).links.send(THREE, 'control', [probe]);
      await nodes.pass(1_000);
      expect([[...nodes.asked], nodes.takeEvents(1)]).toEqual([[], []]);
    },
    mutants: [{ file: PATH, find: 'if (this.link.works) return;', replace: '' }],
  },
  {
    title: 'a pause of any length changes no path',
    async check(library) {
      const nodes = await library.PathNodes.connected();
      for (let milliseconds = 300; milliseconds < 3_000; milliseconds += 37) {
        nodes.node(1 + (milliseconds % 3)).process.pause(milliseconds);
        await nodes.pass(milliseconds + 2_000);
      }
      expect(nodes.members.flatMap((id) => nodes.takeEvents(id))).toEqual([]);
    },
    mutants: [],
  },
  {
    title: 'links that come up one after the other cause no detour',
    async check(library) {
      const nodes = await library.PathNodes.connected();
      nodes.kill(2);
      nodes.cut(1, 2);
      await nodes.pass(2_000);
      nodes.start(2, 6);
      await nodes.pass(1_150);
      nodes.network.heal();
      await nodes.pass(1_000);
      expect([nodes.via(1, 2), nodes.state(1, 2)]).toEqual([null, 'up']);
    },
    mutants: [{ file: HEALTH, find: 'STEADY_TICKS = 5', replace: 'STEADY_TICKS = 1' }],
  },
  {
    title: 'another node takes over when the third node dies',
    async check(library) {
      const nodes = await withDetour(library, 5);
      const dead = nodes.via(1, 2) as number;
      nodes.kill(dead);
      await nodes.pass(1_200);
      nodes.send(1, 2, 'bulk', 'a');
      await nodes.pass(10);
      expect(nodes.takeEvents(2).at(-1)).toBe('1 bulk a');
      expect(nodes.via(1, 2)).toBe(nodes.via(2, 1));
    },
    mutants: [{ file: PATH, find: '|| detour.silentTicks >= SILENT_TICKS', replace: '' }],
  },
  {
    title: 'a frame passes at most one other node',
    async check(library) {
      const nodes = await library.PathNodes.connected(4);
      for (const [one, other] of [[1, 3] as const, [1, 4] as const, [2, 4] as const]) nodes.cut(one, other);
      await nodes.pass(5_000);
      expect(nodes.node(1).paths.reports()).toEqual([
        { node: 2, type: 'direct' },
        { node: 3, type: 'detour', via: 2 },
        { node: 4, type: 'none' },
      ]);
    },
    mutants: [],
  },
  {
    title: 'a node that is removed loses its detour',
    async check(library) {
      const nodes = await withDetour(library);
      nodes.members = [ONE, THREE];
      await nodes.pass(300);
      nodes.send(2, 1, 'bulk', 'a');
      await nodes.pass(3_000);
      expect(nodes.takeEvents(1)).toEqual(['2 down']);
    },
    mutants: [{ file: PATHS, find: 'if (peers.includes(node)) continue;', replace: 'continue;' }],
  },
];
