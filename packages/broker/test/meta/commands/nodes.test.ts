import type { NodeId } from '@seriatim/multiraft';
import { beforeEach, describe, expect, test } from 'vitest';
import type { MetaCommand, MetaResult } from '../../../src/meta/execute.ts';
import { FEATURE_LEVEL } from '../../../src/meta/levels.ts';
import type { MetaState } from '../../../src/meta/state.ts';
import { MetaFormatError } from '../../../src/runtime/json.ts';
import { FakeMetaShard, ids, registerNodes, topicCommand } from '../fakes.ts';

let meta: FakeMetaShard;
let state: MetaState;

beforeEach(() => {
  meta = new FakeMetaShard(1);
  state = meta.state(1);
  registerNodes(meta, 3);
});

const run = (command: MetaCommand): MetaResult => meta.run(command);

describe('nodes', () => {
  test('an older start than the one known is refused, the same again is done', () => {
    const node = (bootNumber: number): MetaCommand => ({
      type: 'registerNode',
      id: 2 as NodeId,
      clientAddress: 'x:1',
      peerAddress: 'x:2',
      pid: 9,
      bootNumber,
      featureLevel: 1,
    });
    expect(run(node(5))).toEqual({ type: 'done' });
    expect(run(node(5))).toEqual({ type: 'done' });
    expect(run(node(4))).toMatchObject({ type: 'refused', code: 'NOT_READY' });
    expect(state.node(2 as NodeId)?.bootNumber).toBe(5);
  });

  test('the feature level rises only when every node knows it, and above this program it stops the shard', () => {
    meta = new FakeMetaShard(1);
    state = meta.state(1);
    registerNodes(meta, 3, 1);
    expect(run({ type: 'raiseFeatureLevel', level: 1 })).toEqual({ type: 'done' });
    expect(run({ type: 'raiseFeatureLevel', level: 2 })).toMatchObject({ type: 'refused' });
    expect(state.featureLevel).toBe(1);
    const register = (id: number): MetaCommand => ({
      type: 'registerNode',
      id: id as NodeId,
      clientAddress: '',
      peerAddress: '',
      pid: 1,
      bootNumber: 9,
      featureLevel: FEATURE_LEVEL + 1,
    });
    for (const id of ids(3)) run(register(id));
    expect(() => meta.apply({ type: 'raiseFeatureLevel', level: FEATURE_LEVEL + 1 })).toThrow(
      MetaFormatError,
    );
  });

  test('a producer id is handed out once', () => {
    const ask = { type: 'reserveProducerIds', count: 1 } as const;
    expect(run(ask)).toEqual({ type: 'producerIds', first: 1 });
    expect(run(ask)).toEqual({ type: 'producerIds', first: 2 });
  });

  test('a node that lost its disk gets new ids for all its replicas, the meta replica first', () => {
    run(topicCommand('orders', 3, 3));
    const result = run({ type: 'replaceReplicas', node: 2 as NodeId, token: 'r', time: 1 });
    if (result.type !== 'replica') throw new Error(result.type);
    const placed = (state.topic('orders')?.partitions ?? []).flatMap(({ replicas }) => replicas);
    const fresh = placed.filter(({ node }) => node === 2).map(({ replica }) => replica);
    expect(fresh).toHaveLength(3);
    for (const replica of fresh) expect(replica).toBeGreaterThan(result.replica);
    for (const { founders } of state.topic('orders')?.partitions ?? [])
      expect(founders.some((id) => fresh.includes(id))).toBe(false);
    expect(state.metaNode(result.replica)).toBe(2);
    expect(run({ type: 'replaceReplicas', node: 2 as NodeId, token: 'r', time: 1 })).toEqual(result);
    const operation = state.operations().find(({ kind }) => kind === 'replaceReplicas');
    if (operation?.kind !== 'replaceReplicas') throw new Error('no operation');
    expect(operation.replacements).toHaveLength(4);
    for (const { shard } of operation.replacements) {
      run({ type: 'replicaReplaced', operation: operation.id, shard, time: 8 });
    }
    expect(state.operations().at(-1)).toMatchObject({ state: 'done', endedAt: 8 });
  });

  test('a second loss gives new ids again and ends the first operation', () => {
    run(topicCommand('orders', 1, 3));
    const first = run({ type: 'replaceReplicas', node: 2 as NodeId, token: 'r', time: 1 });
    const second = run({ type: 'replaceReplicas', node: 2 as NodeId, token: 's', time: 2 });
    if (first.type !== 'replica' || second.type !== 'replica') throw new Error('not replaced');
    expect(second.replica).toBeGreaterThan(first.replica);
    const states = state.operations().filter(({ kind }) => kind === 'replaceReplicas');
    expect(states.map((operation) => operation.state)).toEqual(['done', 'running']);
  });

  test('replacing replicas of a node without a meta replica is refused and changes nothing', () => {
    run({
      type: 'registerNode',
      id: 4 as NodeId,
      clientAddress: 'x:1',
      peerAddress: 'x:2',
      pid: 9,
      bootNumber: 1,
      featureLevel: 1,
    });
    run(topicCommand('orders', 4, 4));
    const before = { topics: state.topics(), operations: state.operations() };
    expect(run({ type: 'replaceReplicas', node: 4 as NodeId, token: 'r', time: 1 })).toMatchObject({
      type: 'refused',
    });
    expect({ topics: state.topics(), operations: state.operations() }).toEqual(before);
  });
});
