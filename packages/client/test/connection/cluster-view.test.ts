import type { DescribeClusterResponse } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { ClusterView, KEPT_TOPICS_MAX, UNUSED_MILLISECONDS } from '../../src/connection/cluster-view.ts';

const description = (leader: number, term: number): DescribeClusterResponse => ({
  clusterId: 'c',
  metaIndex: 1,
  nodes: [1, 2].map((id) => ({ id, address: `n:${id}`, alive: true, pid: id })),
  meta: null,
  partitions: [
    {
      topic: 't',
      partition: 0,
      leader,
      term,
      replicas: [1, 2],
      highWatermark: 0,
      lowWatermark: 0,
      replicaStates: [],
      groups: 0,
      sleepingGroups: 0,
      silent: false,
    },
  ],
});

describe('ClusterView', () => {
  it('rotates only the endpoints that no node advertises, and keeps that order', () => {
    const view = new ClusterView(['b:1', 'n:2', 'b:2', 'b:3']);
    view.learn(description(1, 1));
    view.rotateBootstrap(0.7);
    view.learn(description(1, 1));
    expect(view.candidates).toEqual(['n:1', 'n:2', 'b:3', 'b:1', 'b:2']);
  });

  it('names a sole leader only if it knows that one node leads every partition', () => {
    const view = new ClusterView(['b:1']);
    expect(view.soleLeader('t')).toBeUndefined();
    view.learn(description(1, 1));
    view.learnLeader('t', 2, 1);
    expect(view.soleLeader('t')).toBeUndefined();
    view.learnLeader('t', 1, 2);
    expect(view.soleLeader('t')).toBeUndefined();
    view.learnLeader('t', 1, 1);
    expect(view.soleLeader('t')).toBe('n:1');
  });

  it('begins with the bootstrap addresses and learns those that nodes advertise', () => {
    const view = new ClusterView(['b:1', 'b:1', 'n:1']);
    expect(view.candidates).toEqual(['b:1', 'n:1']);
    view.learn(description(1, 1));
    expect(view.candidates).toEqual(['n:1', 'n:2', 'b:1']);
  });

  it('believes the later term, whichever node tells it', () => {
    const view = new ClusterView(['n:1']);
    view.learn(description(2, 5));
    view.learn(description(1, 4));
    expect(view.leader('t', 0)).toBe('n:2');
    view.learn(description(1, 6));
    expect(view.leader('t', 0)).toBe('n:1');
    view.learn(description(0, 7));
    expect(view.leader('t', 0)).toBeUndefined();
  });

  it('takes hints from answers, and forgets only the leader that failed', () => {
    const view = new ClusterView(['n:1']);
    view.learn(description(1, 1));
    view.learnLeader('t', 0, 'n:9');
    expect(view.leader('t', 0)).toBe('n:9');
    view.learnLeader('t', 0, 2);
    expect(view.leader('t', 0)).toBe('n:2');
    view.learnLeader('t', 0, 77);
    view.learnLeader('t', 0, '');
    view.forgetLeader('t', 0, 'n:1');
    expect(view.leader('t', 0)).toBe('n:2');
    view.forgetLeader('t', 0, 'n:2');
    expect(view.leader('t', 0)).toBeUndefined();
  });
});

it('a view with many topics forgets those that nobody uses', () => {
  const view = new ClusterView(['n:1']);
  view.learn(description(1, 1));
  for (let index = 0; index < KEPT_TOPICS_MAX; index++) view.learnLeader(`t${index}`, 0, 1);
  view.forgetUnused(0);
  view.forgetUnused(UNUSED_MILLISECONDS - 1);
  view.learn(description(1, 1));
  view.leader('t0', 0);
  view.partitions('t1');
  view.forgetUnused(UNUSED_MILLISECONDS);
  expect(['t', 't0', 't1', 't2'].map((topic) => view.partitions(topic))).toEqual([1, 1, 1, 0]);
  expect(view.leader('t2', 0)).toBeUndefined();
});
