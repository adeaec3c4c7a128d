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

const partitionBytes = (replicas: number, subscriptions: number): number =>
  replicas * REPLICA_BYTES + subscriptions * SUBSCRIPTION_BYTES;

/** The bytes of what exists. */
export function presentBytes(state: MetaState): number {
  let bytes = state.nodes().length * NODE_BYTES;
  for (const { id, partitions, replicas } of state.topics())
    bytes += partitions.length * partitionBytes(replicas, state.subscriptions(id).length);
  return bytes;
}

/** The bytes that a call would add. 0 if it adds nothing, or asks for too many partitions. */
export function addedBytes(state: MetaState, name: keyof SmallCalls, request: unknown): number {
  switch (name) {
    case 'CreateTopic': {
      const wanted = request as SmallCalls[typeof name][0];
      if (state.topic(wanted.name) !== undefined || wanted.partitions > PARTITIONS_MAX) return 0;
      const replicas = Math.min(wanted.replicas || REPLICAS_DEFAULT, state.nodes().length || 1);
      return (wanted.partitions || PARTITIONS_DEFAULT) * partitionBytes(replicas, 0);
    }
    case 'AlterTopic': {
      const wanted = request as SmallCalls[typeof name][0];
      const topic = state.topic(wanted.name);
      if (topic === undefined || wanted.partitions > PARTITIONS_MAX) return 0;
      const added = Math.max(0, wanted.partitions - topic.partitions.length);
      return added * partitionBytes(topic.replicas, state.subscriptions(topic.id).length);
    }
    case 'CreateSubscription': {
      const wanted = request as SmallCalls[typeof name][0];
      const topic = state.topic(wanted.topic);
      if (topic === undefined || state.subscription(topic.id, wanted.name) !== undefined) return 0;
      return topic.partitions.length * SUBSCRIPTION_BYTES;
    }
    default:
      return 0;
  }
}
