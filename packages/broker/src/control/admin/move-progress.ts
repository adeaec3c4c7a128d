/** Estimates how much each node still has to copy or give away. */
import type { NodeId } from '@seriatim/multiraft';
import type { NodeDetails } from '@seriatim/protocol';
import { type MoveReplicaOperation, placedPartitions } from '../../meta/model.ts';
import type { MetaState } from '../../meta/state.ts';
import { countReplicas } from '../leader/plan.ts';

/** The duration of a move is estimated from this many recent moves. */
const SAMPLE_MOVES = 8;

/** A running move. `copied` goes from 0 to 1. */
export interface MoveProgress {
  readonly move: MoveReplicaOperation;
  readonly copied: number;
}

/** Assumes that active nodes share the topics without a home evenly. `now` is wall time. */
export function progressOfNodes(
  state: MetaState,
  running: readonly MoveProgress[],
  now: number,
): (node: NodeId) => Pick<NodeDetails, 'movesLeft' | 'copiedPercent' | 'timeLeftMs'> {
  const counts = countReplicas(state.placedTopics().flatMap(placedPartitions));
  const active = (state.membership?.members ?? []).flatMap((one) => (one.state === 'active' ? one.id : []));
  const topics = state.placedTopics();
  const wide = topics.filter(({ home }) => home === undefined).flatMap(placedPartitions);
  const wideShare = Math.floor(sum(wide.map(({ replicas }) => replicas.length)) / active.length);
  const shareOf = (node: NodeId): number =>
    wideShare + topics.filter(({ home }) => home?.includes(node)).flatMap(placedPartitions).length;
  const durations = [
    ...state
      .operations()
      .flatMap((one) =>
        one.kind === 'moveReplica' && one.state === 'done' ? one.endedAt - one.startedAt : [],
      ),
    ...running.flatMap(({ move, copied }) => (copied > 0 ? (now - move.startedAt) / copied : [])),
  ].slice(-SAMPLE_MOVES);
  const duration = Math.max(0, sum(durations) / Math.max(1, durations.length));
  return (node) => {
    const own = running.filter(({ move }) => move.from === node || move.to === node);
    const count = counts.get(node) ?? 0;
    const incoming = running.length > 0 ? Math.max(0, shareOf(node) - count) : 0;
    const movesLeft = own.length + (state.membership === null || active.includes(node) ? incoming : count);
    const copied = sum(own.map((one) => one.copied));
    const parallel = Math.max(1, own.length);
    return {
      movesLeft,
      copiedPercent: Math.floor((100 * copied) / parallel),
      timeLeftMs: running.length > 0 ? Math.round(((movesLeft - copied) * duration) / parallel) : 0,
    };
  };
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
