/** What the paths between nodes promise, and the mistakes that break each promise. */
import type { NodeId } from '@seriatim/multiraft';
import { expect } from 'vitest';
import { FAIR_WEATHER } from '../../../testkit/src/simulation/network.ts';
import type { Mistake } from '../../../testkit/test/mutants/mistakes.ts';
import { encodeEnvelope, FRAME_BEACON } from '../../src/peer/path-frames.ts';
import type { PathNodes } from '../peer/path-nodes.ts';

type Library = { readonly PathNodes: typeof PathNodes };

const [ONE, TWO, THREE] = [1, 2, 3] as [NodeId, NodeId, NodeId];
const PATH = 'peer/peer-path.ts';
const PATHS = 'peer/peer-paths.ts';
const HEALTH = 'peer/link-health.ts';
const TIMER = 'peer/path-timer.ts';

/** Nodes 1 and 2 have a detour. */
async function withDetour(library: Library, count = 3): Promise<PathNodes> {
  const nodes = await library.PathNodes.connected(count);
  nodes.cut(1, 2);
  await nodes.pass(2_000);
  expect([nodes.via(1, 2), nodes.via(2, 1)]).not.toContain(null);
  for (const id of nodes.members) nodes.takeEvents(id);
  return nodes;
}

/** Heals the link between nodes 1 and 2, and gives the whole seconds until they use it. */
async function secondsToHeal(nodes: PathNodes): Promise<number> {
  nodes.network.heal();
  let seconds = 0;
  await nodes.pass(500);
  for (; nodes.via(1, 2) !== null && seconds < 400; seconds++) await nodes.pass(1_000);
  return seconds;
}

const isBetween = (one: number, other: number, from: number, to: number): boolean =>
  (from === one && to === other) || (from === other && to === one);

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
      // The pause shifts the ticks of one end, so that the other end must tell it of the change.
      nodes.pause(2, 250);
      const changedAt: number[] = [];
      for (const [from, to] of [[1, 2] as const, [2, 1] as const]) {
        nodes.node(from).paths.onPeerState(() => changedAt.push(nodes.scheduler.now));
        nodes.node(from).paths.onPeerState((_, state) => state === 'up' && nodes.send(from, to, 'bulk', 'a'));
      }
      nodes.network.heal();
      await nodes.pass(6_000);
      expect([nodes.via(1, 2), nodes.via(2, 1)]).toEqual([null, null]);
      expect(nodes.takeEvents(1)).toEqual(['2 down', '2 up', '2 bulk a']);
      expect(nodes.takeEvents(2)).toEqual(['1 down', '1 up', '1 bulk a']);
      // The change takes one round trip, and waits for no tick.
      expect(Math.max(...changedAt) - Math.min(...changedAt)).toBeLessThan(5);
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
    mutants: [{ file: PATHS, find: '?.onLinkFrame() ?? true', replace: ' || true' }],
  },
  {
    title: 'both ends learn of a frame that the third node has lost',
    async check(library) {
      const nodes = await withDetour(library);
      nodes.loses = (from, _to, frame) => from === 3 && frame.includes('lost');
      nodes.send(1, 2, 'bulk', 'lost');
      await nodes.pass(300);
      expect([nodes.takeEvents(1), nodes.takeEvents(2)]).toEqual([
        ['2 down', '2 up'],
        ['1 down', '1 up'],
      ]);
      expect(nodes.node(2).logged).toEqual(['detour opened 1', 'frames lost on a detour 1']);
    },
    mutants: [{ file: PATH, find: 'sequence !== detour.expected[channel]', replace: 'false' }],
  },
  {
    title: 'a detour hides no death',
    async check(library) {
      const nodes = await withDetour(library);
      nodes.kill(2);
      await nodes.pass(900);
      expect(nodes.node(1).paths.reports()).toEqual([{ node: 3, type: 'direct' }]);
      await nodes.pass(2_200);
      expect(nodes.takeEvents(1)).toEqual(['2 down']);
      await nodes.pass(5_000);
      expect(nodes.takeEvents(1)).toEqual([]);
    },
    mutants: [{ file: PATH, find: '|| detour.silentTicks >= DEAD_TICKS', replace: '' }],
  },
  {
    title: 'a dead detour leaves the path down until a beacon comes, although the connections are open',
    async check(library) {
      const nodes = await library.PathNodes.connected();
      nodes.loses = (from, to) => isBetween(1, 2, from, to);
      await nodes.pass(1_000);
      expect(nodes.takeEvents(2)).toEqual(['1 down', '1 up']);
      nodes.loses = (from, to) => from === 2 || to === 2;
      await nodes.pass(5_000);
      nodes.loses = (from) => from === 2;
      await nodes.pass(1_000);
      expect(nodes.takeEvents(2)).toEqual(['1 down']);
      nodes.loses = () => false;
      await nodes.pass(500);
      expect(nodes.takeEvents(2)).toEqual(['1 up']);
    },
    mutants: [
      { file: PATH, find: "else if (links.peerState(peer) !== 'up')", replace: 'else' },
      { file: PATH, find: 'if (beacon.hearsYou) this', replace: 'this' },
    ],
  },
  {
    title: 'a peer that comes back with an earlier release is up and direct without beacons',
    async check(library) {
      const nodes = await withDetour(library);
      nodes.kill(2);
      nodes.network.heal();
      nodes.loses = (from, _to, frame) => from === 2 && !frame.includes('plain');
      nodes.start(2, 6);
      await nodes.pass(3_500);
      nodes.send(2, 1, 'control', 'plain');
      await nodes.pass(2_500);
      expect(nodes.takeEvents(1)).toEqual(['2 down', '2 up', '2 control plain']);
      expect(nodes.node(1).paths.reports()).toContainEqual({ node: 2, type: 'direct' });
    },
    mutants: [{ file: PATH, find: 'this.link.forgetBeacons();', replace: '' }],
  },
  {
    title: 'a detour outlasts a pause of its ends, and of the only third node',
    async check(library) {
      for (const [count, paused] of [[3, [1, 2, 3]] as const, [5, [1, 2]] as const]) {
        const nodes = await withDetour(library, count);
        for (let milliseconds = 700; milliseconds < 2_600; milliseconds += 170) {
          for (const id of paused) {
            nodes.pause(id, milliseconds, 5);
            await nodes.pass(milliseconds + 2_030);
          }
        }
        expect(nodes.members.flatMap((id) => nodes.takeEvents(id))).toEqual([]);
      }
    },
    mutants: [{ file: PATH, find: 'DEAD_TICKS = 15', replace: 'DEAD_TICKS = 4' }],
  },
  {
    title: 'a link that is not healed yet replaces a silent detour at once',
    async check(library) {
      const nodes = await withDetour(library);
      nodes.network.heal();
      await nodes.pass(1_000);
      nodes.kill(3);
      await nodes.pass(900);
      expect([nodes.via(1, 2), nodes.state(1, 2)]).toEqual([null, 'up']);
    },
    mutants: [{ file: PATH, find: 'this.link.works && this.#isDetourSilent()', replace: 'false' }],
  },
  {
    title: 'each relapse doubles the healing time up to 160 s, and 10 s of use reset it',
    async check(library) {
      const nodes = await withDetour(library);
      const seconds: number[] = [];
      for (const usedMilliseconds of [0, 0, 8_000, 0, 0, 0, 10_000, 0]) {
        seconds.push(await secondsToHeal(nodes));
        await nodes.pass(usedMilliseconds);
        nodes.cut(1, 2);
        await nodes.pass(2_000);
      }
      expect(seconds).toEqual([5, 10, 20, 40, 80, 160, 160, 5]);
    },
    mutants: [{ file: PATH, find: 'this.link.detourClosed();', replace: ';' }],
  },
  {
    title: 'a connection that keeps breaking gets a detour, although all beacons arrive',
    async check(library) {
      const nodes = await library.PathNodes.connected();
      const vias: (number | null)[][] = [];
      for (const milliseconds of [61_000, 3_500, 500]) {
        await nodes.breakOnce(1, 2);
        await nodes.pass(500);
        vias.push([nodes.via(1, 2), nodes.via(2, 1)]);
        await nodes.pass(milliseconds - 500);
      }
      expect(vias).toEqual([
        [null, null],
        [null, null],
        [3, 3],
      ]);
    },
    mutants: [
      { file: PATH, find: 'this.link.broke();', replace: ';' },
      { file: PATH, find: 'hearsYou: !this.link.isBroken', replace: 'hearsYou: !this.link.isSilent' },
    ],
  },
  {
    title: 'connections that break by restarts or pauses cause no detour',
    async check(library) {
      const nodes = await library.PathNodes.connected();
      for (const bootNumber of [6, 7, 8]) {
        nodes.kill(2);
        await nodes.pass(100);
        nodes.start(2, bootNumber);
        await nodes.pass(3_000);
      }
      for (const paused of [1, 1, 2, 2]) {
        nodes.pause(paused, 4_000);
        await nodes.pass(3_000);
        await nodes.breakOnce(1, 2);
        await nodes.pass(4_000);
      }
      expect(nodes.node(1).logged).toEqual([]);
    },
    mutants: [
      { file: HEALTH, find: 'beacon.bootNumber !== this.#beacon?.bootNumber', replace: 'false' },
      { file: HEALTH, find: 'if (this.isSilent) return;', replace: '' },
      { file: PATH, find: ' && !this.#timer.wasPaused', replace: '' },
    ],
  },
  {
    title: 'a link without a detour is reported if it is one-way, or keeps breaking',
    async check(library) {
      const oneWay = await library.PathNodes.connected(2);
      oneWay.network.refuse(TWO, ONE);
      await oneWay.pass(3_000);
      expect([oneWay.state(1, 2), oneWay.node(1).paths.reports()]).toEqual([
        'up',
        [{ node: 2, type: 'none' }],
      ]);
      const breaking = await library.PathNodes.connected(2);
      for (let breaks = 0; breaks < 4; breaks++) {
        await breaking.breakOnce(1, 2);
        await breaking.pass(3_500);
      }
      expect(breaking.node(1).paths.reports()).toEqual([{ node: 2, type: 'none' }]);
    },
    mutants: [{ file: PATH, find: ' && !this.link.hasFailed', replace: '' }],
  },
  {
    title: 'the time until a detour follows the election timeout',
    async check(library) {
      const nodes = await library.PathNodes.connected(3, 10_000);
      nodes.cut(1, 2);
      await nodes.pass(5_900);
      expect(nodes.via(1, 2)).toBe(null);
      await nodes.pass(2_200);
      expect(nodes.via(1, 2)).toBe(3);
    },
    mutants: [{ file: TIMER, find: 'electionTimeoutMilliseconds / TICKS', replace: '1_000 / TICKS' }],
  },
  {
    title: 'a node that is no member has its link, and stays up when it becomes a member',
    async check(library) {
      const nodes = new library.PathNodes(1);
      for (const id of [1, 2]) nodes.start(id, 5);
      await nodes.pass(1_000);
      expect([nodes.state(1, 2), nodes.send(1, 2, 'bulk', 'a')]).toEqual(['up', true]);
      nodes.loses = (_from, _to, frame) => frame[0] === FRAME_BEACON;
      await nodes.pass(10);
      nodes.members = [ONE, TWO];
      await nodes.pass(1_000);
      expect([nodes.state(1, 2), nodes.takeEvents(1)]).toEqual(['up', ['2 up']]);
      expect(nodes.takeEvents(2)).toEqual(['1 up', '1 bulk a']);
    },
    mutants: [
      { file: PATH, find: 'this.#state = ports.links.peerState(peer);', replace: "this.#state = 'down';" },
      { file: PATHS, find: '?? this.#options.links.send(to, channel, parts)', replace: '?? false' },
    ],
  },
  {
    title: 'a node that starts behind a cut link gets a detour, unless its disk is an old copy',
    async check(library) {
      const nodes = await withDetour(library);
      for (const id of [1, 2]) nodes.kill(id);
      nodes.start(1, 6);
      nodes.start(2, 4);
      await nodes.pass(5_000);
      expect([nodes.takeEvents(1), nodes.state(2, 1)]).toEqual([['2 down', '3 up'], 'down']);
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
    title: 'a node that wakes up gets no detour, whether it reads frames or timers first',
    async check(library) {
      const nodes = await library.PathNodes.connected();
      // A frame through the third node can overtake one over the link.
      nodes.network.weather = { ...FAIR_WEATHER, delayMax: 20 };
      for (let milliseconds = 700; milliseconds < 1_500; milliseconds += 7) {
        for (const frameMilliseconds of [0, 50]) {
          nodes.pause(1 + (milliseconds % 3), milliseconds, frameMilliseconds);
          await nodes.pass(milliseconds + 2_030);
        }
      }
      expect(nodes.members.flatMap((id) => nodes.takeEvents(id))).toEqual([]);
    },
    mutants: [
      { file: TIMER, find: 'return this.#wasLastTickLate ||', replace: 'return' },
      { file: TIMER, find: ' || this.#isLate();', replace: ';' },
    ],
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
    mutants: [
      {
        file: PATH,
        find: 'this.link.isBroken : this.#isDetourSilent()',
        replace: 'this.link.isBroken : false',
      },
    ],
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
