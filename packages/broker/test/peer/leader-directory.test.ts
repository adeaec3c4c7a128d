import type { Leadership, NodeId, PeerState, PeerTransport, ShardId } from '@seriatim/multiraft';
import type { ReplicaId, Term } from '@seriatim/raft';
import { describe, expect, it } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { SharedLeaderDirectory } from '../../src/peer/leader-directory.ts';

/** Two nodes that hear each other; node 2 has no replicas. */
function pair() {
  const clock = new ManualClock();
  const frames: Uint8Array[] = [];
  const handlers = new Map<NodeId, (from: NodeId, channel: 'control', frame: Uint8Array) => void>();
  const states = new Map<NodeId, (node: NodeId, state: PeerState) => void>();
  const directory = (node: NodeId, other: NodeId): SharedLeaderDirectory => {
    const transport: PeerTransport = {
      send: (_to, _channel, parts) => {
        const frame = Buffer.concat(parts);
        frames.push(frame);
        handlers.get(other)?.(node, 'control', frame);
        return true;
      },
      onFrame: (handler) => handlers.set(node, handler),
      onPeerState: (handler) => states.set(node, handler),
      drain: (drained) => drained(),
    };
    return new SharedLeaderDirectory(node, transport, clock, () => [other]);
  };
  const one = directory(1 as NodeId, 2 as NodeId);
  const two = directory(2 as NodeId, 1 as NodeId);
  const lead = (shard: number, leads: boolean, term = 1): void => {
    const leadership: Leadership = { term: term as Term, leader: 7 as ReplicaId, leads, confirmed: leads };
    one.observed(shard as ShardId, leadership, () => 1 as NodeId);
  };
  return { clock, frames, one, two, lead, handlers, states };
}

describe('SharedLeaderDirectory', () => {
  it('tells of one shard alone when it changes, however many are led', () => {
    const { frames, two, lead } = pair();
    for (let shard = 1; shard <= 700; shard += 1) lead(shard, true);
    expect(frames).toHaveLength(700);
    expect(two.leader(700 as ShardId)).toEqual({ node: 1, term: 1 });
    lead(3, false);
    for (const frame of frames) expect(frame.length).toBeLessThan(20);
    expect(two.leader(3 as ShardId)).toBeUndefined();
    expect(two.leader(4 as ShardId)).toEqual({ node: 1, term: 1 });
  });

  it('ignores an infinite term, which no later leader could pass', () => {
    const { two, lead } = pair();
    lead(1, true, Number.POSITIVE_INFINITY);
    expect(two.leader(1 as ShardId)).toBeUndefined();
  });

  it('learns from the full list what a lost frame had told', () => {
    const { clock, one, two, lead, handlers } = pair();
    lead(1, true);
    const hear = handlers.get(2 as NodeId);
    handlers.delete(2 as NodeId);
    lead(1, false);
    lead(2, true);
    if (hear !== undefined) handlers.set(2 as NodeId, hear);
    one.start();
    clock.advance(1_000);
    expect(two.leader(1 as ShardId)).toBeUndefined();
    expect(two.leader(2 as ShardId)).toEqual({ node: 1, term: 1 });
  });

  it('does not take a leadership that ended for the end of a later one elsewhere', () => {
    const { two, lead, handlers } = pair();
    lead(1, true);
    const claim = Buffer.alloc(14);
    claim.set([66, 2, 1]);
    claim.writeDoubleLE(5, 6);
    handlers.get(2 as NodeId)?.(3 as NodeId, 'control', claim);
    lead(1, false);
    expect(two.leader(1 as ShardId)).toEqual({ node: 3, term: 5 });
  });
});

it('an unchanged list brings back the leaders that a node has forgotten', () => {
  const { clock, one, two, lead, states } = pair();
  lead(1, true);
  one.start();
  clock.advance(2_000);
  states.get(2 as NodeId)?.(1 as NodeId, 'refused');
  expect(two.leader(1 as ShardId)).toBeUndefined();
  clock.advance(1_000);
  expect(two.leader(1 as ShardId)).toEqual({ node: 1, term: 1 });
  lead(1, true, 2);
  clock.advance(1_000);
  expect(two.leader(1 as ShardId)).toEqual({ node: 1, term: 2 });
  one.closed(1 as ShardId);
  clock.advance(1_000);
  expect(two.leader(1 as ShardId)).toBeUndefined();
});

describe('an announcement of a node that is not up', () => {
  const SHARD = 1 as ShardId;

  it.each<{ before: PeerState[] }>([{ before: [] }, { before: ['up', 'down'] }])(
    'expires in the third silent round, after the states $before',
    ({ before }) => {
      const { clock, two, lead, states } = pair();
      two.start();
      for (const state of before) states.get(2 as NodeId)?.(1 as NodeId, state);
      lead(1, true);
      clock.advance(2_000);
      expect(two.leader(SHARD)).toEqual({ node: 1, term: 1 });
      const changed: ShardId[] = [];
      two.onChange((shard) => changed.push(shard));
      clock.advance(1_000);
      expect(changed).toEqual([SHARD]);
      expect(two.leader(SHARD)).toBeUndefined();
      expect(two.isConnected(SHARD)).toBe(false);
    },
  );

  it('stays for as long as the node repeats it', () => {
    const { clock, one, two, lead } = pair();
    two.start();
    one.start();
    lead(1, true);
    const changed: ShardId[] = [];
    two.onChange((shard) => changed.push(shard));
    clock.advance(10_000);
    expect(changed).toEqual([]);
    expect(two.isConnected(SHARD)).toBe(true);
  });

  it('stays once the node is up, as do its later ones', () => {
    const { clock, two, lead, states } = pair();
    two.start();
    lead(1, true);
    states.get(2 as NodeId)?.(1 as NodeId, 'up');
    lead(2, true);
    clock.advance(10_000);
    expect([1, 2].map((shard) => two.isConnected(shard as ShardId))).toEqual([true, true]);
  });
});
