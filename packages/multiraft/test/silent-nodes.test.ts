import { describe, expect, it } from 'vitest';
import type { NodeId } from '../src/ports.ts';
import { SilentNodes } from '../src/silent-nodes.ts';

const [TWO, THREE] = [2, 3] as [NodeId, NodeId];

/** `pass` lets ticks pass, in which the given nodes answer. */
function setUp() {
  const down = new Set<NodeId>();
  const asked: NodeId[] = [];
  const silent = new SilentNodes({
    peers: { all: () => [TWO, THREE], isUp: (node) => !down.has(node) },
    heartbeatTicks: 4,
    electionTimeoutTicks: 40,
    ask: (node) => void asked.push(node),
  });
  let now = 0;
  const pass = (ticks: number, ...answering: NodeId[]): NodeId[] => {
    for (const end = now + ticks; now < end; ) {
      now += 4;
      silent.beat(now);
      for (const node of asked.splice(0)) if (answering.includes(node)) silent.answered(node, now);
    }
    return [...silent.nodes];
  };
  return { down, pass, silent };
}

describe('a node', () => {
  it('is silent after an election timeout without an answer, until it answers again', () => {
    const { pass, silent } = setUp();
    pass(400, TWO, THREE);
    expect(pass(40, TWO)).toEqual([]);
    expect([pass(8, TWO), silent.areAll]).toEqual([[THREE], false]);
    expect([pass(48), silent.areAll]).toEqual([[TWO, THREE], true]);
    expect(pass(4, TWO, THREE)).toEqual([]);
  });

  it('stays silent after a new connection while its frames do not arrive', () => {
    const { down, pass, silent } = setUp();
    pass(400, TWO, THREE);
    down.add(THREE);
    pass(48, TWO);
    silent.connected(THREE);
    expect([[...silent.nodes], pass(400, TWO)]).toEqual([[THREE], [THREE]]);
  });

  it('that knows no heartbeats is silent only while its links are down', () => {
    const { down, pass, silent } = setUp();
    expect(pass(400, TWO)).toEqual([]);
    down.add(THREE);
    expect(pass(48, TWO)).toEqual([THREE]);
    down.clear();
    silent.connected(THREE);
    expect([[...silent.nodes], pass(400, TWO)]).toEqual([[], []]);
  });
});
