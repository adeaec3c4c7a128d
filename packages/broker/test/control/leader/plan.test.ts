import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { Random } from '../../../../testkit/src/simulation/random.ts';
import {
  chooseVoters,
  countReplicas,
  nextChange,
  type PlannedNode,
} from '../../../src/control/leader/plan.ts';
import { FEATURE_LEVEL } from '../../../src/meta/levels.ts';
import { FakeMetaShard, ids, topicCommand } from '../../meta/fakes.ts';

const nodesWith = (label: string, values: string): PlannedNode[] =>
  ids(values.length).map((id) => ({ id, [label]: values[id - 1], isActive: true, health: 'up' }));

/** A cluster whose replicas are all on the first three nodes. */
function crowded(nodes: readonly PlannedNode[], partitions: number, hasHome = false) {
  const meta = new FakeMetaShard(1);
  const state = meta.state(1);
  meta.apply({ type: 'form', clusterId: 'c', nodes: ids(nodes.length) });
  for (const { id } of nodes) {
    const start = { pid: 1, bootNumber: 1, featureLevel: FEATURE_LEVEL };
    meta.apply({ type: 'registerNode', id, clientAddress: '', peerAddress: '', ...start });
    if (id === 3)
      for (const name of ['a', 'b'])
        meta.apply(Object.assign(topicCommand(name, partitions, 3), { hasHome }));
  }
  meta.apply({ type: 'raiseFeatureLevel', level: FEATURE_LEVEL });
  const change = (now = nodes) => {
    const moving = new Map(state.replicaMoves().map(({ shard, to }) => [shard, to]));
    const next = nextChange({ nodes: now, topics: state.topics(), moving, isLed: () => true });
    const stamp = { token: `${state.appliedIndex}`, time: 1 };
    if (next !== undefined) meta.apply({ ...next, ...stamp });
    return next;
  };
  const settle = (now = nodes) => {
    for (let changes = 0; change(now) !== undefined; changes++) {
      expect(changes).toBeLessThan(10 * partitions);
      for (const { id } of state.replicaMoves()) meta.apply({ type: 'endOperation', operation: id, time: 2 });
    }
    return state.topics().flatMap((topic) => topic.partitions);
  };
  return { meta, state, change, settle };
}

test.each(['machine', 'zone'])('no two replicas share a %s while another one is free', (label) => {
  const random = new Random(label);
  for (let round = 0; round < 100; round++) {
    const values = Array.from({ length: 3 + random.below(6) }, () => random.pick([...'abcd'])).join('');
    for (const { replicas } of crowded(nodesWith(label, values), 1 + random.below(8)).settle()) {
      expect(new Set(replicas.map(({ node }) => values[node - 1])).size, values).toBe(
        Math.min(3, new Set(values).size),
      );
    }
  }
});

test('each topic spreads evenly to new nodes', () => {
  const { settle, state } = crowded(nodesWith('machine', 'abcde'), 10);
  const leaders = countReplicas(settle().map(({ replicas }) => ({ replicas: replicas.slice(0, 1) })));
  expect([...leaders.values()]).toEqual([4, 4, 4, 4, 4]);
  for (const { partitions } of state.topics())
    expect([...countReplicas(partitions).values()]).toEqual([6, 6, 6, 6, 6]);
});

test('a spread topic keeps its leaders if small topics can even out the cluster', () => {
  const { meta, settle, state } = crowded(nodesWith('machine', 'abc'), 3);
  const leaders = () =>
    state.topics().map(({ partitions }) => partitions.map(({ replicas }) => replicas[0]?.node));
  const spread = leaders();
  for (const name of ['c', 'd', 'e']) meta.apply(topicCommand(name, 1, 3));
  for (const { shard } of state
    .topics()
    .slice(2)
    .flatMap(({ partitions }) => partitions))
    meta.apply({ type: 'preferLeader', shard, node: 1 as NodeId });
  expect(leaders().slice(2).flat()).toEqual([1, 1, 1]);
  settle();
  expect(leaders().slice(0, 2)).toEqual(spread);
  expect(leaders().slice(2).flat().sort()).toEqual([1, 2, 3]);
});

test('moves to a full node do not block other moves, and it gets no more', () => {
  const nodes = nodesWith('machine', 'abcde');
  const { change } = crowded(nodes, 8);
  const early = nodes.slice(0, 4);
  expect([change(early), change(early), change()]).toMatchObject([{ to: 4 }, { to: 4 }, undefined]);
  const later = nodes.map((node) => ({ ...node, isFull: node.id === 4 }));
  expect([change(later), change(later), change(later)]).toMatchObject([{ to: 5 }, { to: 5 }, undefined]);
});

test('two replicas move at a time, and they come back if their target stays down', () => {
  const nodes = nodesWith('machine', 'abcd');
  const { state, change } = crowded(nodes, 8);
  const placement = () =>
    state.topics().flatMap(({ partitions }) => partitions.map(({ replicas }) => replicas));
  const before = placement();
  expect([change(), change(), change()]).toMatchObject([{ to: 4 }, { to: 4 }, undefined]);
  const later = nodes.map((node): PlannedNode => (node.id === 4 ? { ...node, health: 'down' } : node));
  expect([change(later), change(later), change(later)]).toMatchObject([{ from: 4 }, { from: 4 }, undefined]);
  expect(placement()).toEqual(before);
});

test.each([
  ['abcd', [2, 3, 4], [2, 3, 4]],
  ['abcdef', [1, 2, 6], [1, 2, 3, 4, 6]],
  ['aaabc', [1, 2, 3], [1, 4, 5]],
  ['aaabbbccc', [1, 2, 3, 4, 5], [1, 2, 4, 5, 7]],
])('on machines %s, the meta voters %j become %j', (machines, current, wanted) => {
  expect([...chooseVoters(nodesWith('machine', machines), current as NodeId[])].sort()).toEqual(wanted);
});

test('the meta shard keeps three voters while a topic needs three nodes', () => {
  const nodes = nodesWith('machine', 'abc').map((node) => ({ ...node, isActive: node.id !== 1 }));
  expect(chooseVoters(nodes, ids(3), crowded(nodes, 1).state.topics())).toHaveLength(3);
  expect(chooseVoters(nodes, ids(3), [])).toEqual([2, 3]);
});

test('the meta voters stay if the better ones would have no running majority', () => {
  const nodes = nodesWith('zone', 'aabbc').map(
    (node): PlannedNode => ({ ...node, isActive: node.id !== 3, health: node.id > 3 ? 'down' : 'up' }),
  );
  expect(chooseVoters(nodes, ids(5))).toEqual(ids(5));
});

test('a learner that is down does not keep a leaving node among the meta voters', () => {
  const nodes = nodesWith('machine', 'abcdef').map(
    (node): PlannedNode => ({ ...node, isActive: node.id !== 5, health: node.id > 4 ? 'down' : 'up' }),
  );
  expect(chooseVoters(nodes, ids(5))).toEqual([1, 2, 3]);
});

// A node that crashes again and again stays `unsure` for ever.
test.each([{ health: 'down' }, { health: 'unsure' }, { isFull: true }] as const)(
  'a drain ends beside a node with %o, which gets the replicas when it is well',
  (trouble) => {
    for (const hasHome of [false, true]) {
      const well = nodesWith('machine', 'abcab').map((node) => ({ ...node, isActive: node.id > 1 }));
      const troubled = well.map((node) => (node.id === 4 ? { ...node, ...trouble } : node));
      const { settle } = crowded(well, 2, hasHome);
      expect([...countReplicas(settle(troubled)).keys()].sort()).toEqual([2, 3, 5]);
      expect(chooseVoters(troubled, ids(3))).not.toContain(1);
      expect(countReplicas(settle()).get(4 as NodeId)).toBe(4);
    }
  },
);

test('light topics move whole to new nodes, and a widened one uses all nodes', () => {
  const { meta, settle, state } = crowded(nodesWith('machine', 'abcabc'), 8, true);
  const counts = () => state.topics().map(({ partitions }) => [...countReplicas(partitions).values()]);
  expect([...countReplicas(settle()).values()]).toEqual(Array(6).fill(8));
  expect(counts()).toEqual([Array(3).fill(8), Array(3).fill(8)]);
  for (const { id } of state.topics().slice(1)) meta.apply({ type: 'widenTopic', topic: id });
  settle();
  expect(counts()).toEqual([Array(3).fill(8), Array(6).fill(4)]);
});

test('light topics leave a draining node, and end on three nodes that are apart', () => {
  const random = new Random('homes');
  for (let round = 0; round < 100; round++) {
    const values = Array.from({ length: 4 + random.below(5) }, () => random.pick([...'abcd'])).join('');
    const nodes = nodesWith('machine', values).map((node) => ({ ...node, isActive: node.id > 1 }));
    const { settle, state } = crowded(nodes, 2 + random.below(7), true);
    settle();
    for (const { partitions } of state.topics()) {
      const used = [...countReplicas(partitions).keys()];
      expect(used, values).toHaveLength(3);
      expect(used).not.toContain(1);
      expect(new Set(used.map((node) => values[node - 1])).size).toBe(
        Math.min(3, new Set(values.slice(1)).size),
      );
    }
  }
});

test('a topic widens one replica at a time, which does not hold up a drain', () => {
  const nodes = nodesWith('machine', 'abcabc');
  const { change, meta, state } = crowded(nodes, 8, true);
  for (const { id } of state.topics()) meta.apply({ type: 'widenTopic', topic: id });
  expect([change(), change()]).toMatchObject([{ type: 'moveReplica' }, undefined]);
  expect(change(nodes.map((node) => ({ ...node, isActive: node.id !== 2 })))).toMatchObject({ from: 2 });
});
