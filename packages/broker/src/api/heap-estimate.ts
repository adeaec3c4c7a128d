/**
 * Estimates the heap that idle partitions and subscriptions take, summed over all nodes. A
 * measurement would come too late: one call can add more than a heap holds.
 */
import type { SmallCalls } from '@seriatim/protocol';
import { PARTITIONS_DEFAULT, PARTITIONS_MAX, REPLICAS_DEFAULT } from '../meta/model.ts';
import type { MetaState } from '../meta/state.ts';

/** Measured on one idle node with Node 20, after a full garbage collection. */
const NODE_BYTES = 30_000_000;
const REPLICA_BYTES = 45_000;
/** For each partition of the subscription, on its leader. */
const SUBSCRIPTION_BYTES = 23_000;

/** What the estimate counts, summed over all nodes. */
export interface HeapBytes {
  /** Of nodes and replicas. These bytes stay where they are when a node fails. */
  readonly fixed: number;
  /** Of subscriptions. These bytes move to the remaining nodes with the leaderships. */
  readonly moving: number;
}

export const NO_BYTES: HeapBytes = { fixed: 0, moving: 0 };

/** Adds `times` the second to the first. */
export const sumOf = (first: HeapBytes, second: HeapBytes, times = 1): HeapBytes => ({
  fixed: first.fixed + times * second.fixed,
  moving: first.moving + times * second.moving,
});

const partitionBytes = (partitions: number, replicas: number, subscriptions: number): HeapBytes => ({
  fixed: partitions * replicas * REPLICA_BYTES,
  moving: partitions * subscriptions * SUBSCRIPTION_BYTES,
});

/** The bytes of what exists. */
export function presentBytes(state: MetaState): HeapBytes {
  let bytes: HeapBytes = { fixed: state.nodes().length * NODE_BYTES, moving: 0 };
  for (const { id, partitions, replicas } of state.placedTopics())
    bytes = sumOf(bytes, partitionBytes(partitions.length, replicas, state.subscriptions(id).length));
  return bytes;
}

/** The bytes that a call would add. None if it asks for too many partitions. */
export function addedBytes(state: MetaState, name: keyof SmallCalls, request: unknown): HeapBytes {
  switch (name) {
    case 'DeclareTopic': {
      const { topic, ensure } = request as SmallCalls[typeof name][0];
      if (topic === null) return NO_BYTES;
      return addedBytes(state, ensure && state.topic(topic.name) ? 'AlterTopic' : 'CreateTopic', topic);
    }
    case 'DeclareSubscription': {
      const { subscription } = request as SmallCalls[typeof name][0];
      return subscription === null ? NO_BYTES : addedBytes(state, 'CreateSubscription', subscription);
    }
    case 'CreateTopic': {
      const wanted = request as SmallCalls[typeof name][0];
      if (state.topic(wanted.name) !== undefined || wanted.partitions > PARTITIONS_MAX) return NO_BYTES;
      const replicas = Math.min(wanted.replicas || REPLICAS_DEFAULT, state.nodes().length || 1);
      return partitionBytes(wanted.partitions || PARTITIONS_DEFAULT, replicas, 0);
    }
    case 'AlterTopic': {
      const wanted = request as SmallCalls[typeof name][0];
      const topic = state.topic(wanted.name);
      if (topic === undefined || wanted.partitions > PARTITIONS_MAX) return NO_BYTES;
      const added = Math.max(0, wanted.partitions - topic.partitions.length);
      return partitionBytes(added, topic.replicas, state.subscriptions(topic.id).length);
    }
    case 'CreateSubscription': {
      const wanted = request as SmallCalls[typeof name][0];
      const topic = state.topic(wanted.topic);
      if (topic === undefined || state.subscription(topic.id, wanted.name) !== undefined) return NO_BYTES;
      return partitionBytes(topic.partitions.length, 0, 1);
    }
    default:
      return NO_BYTES;
  }
}
