/**
 * Lets the node's storage ask other replicas for records that are damaged here, and answer their
 * questions.
 */

import { META_SHARD, type NodeId, type ShardId } from '@seriatim/multiraft';
import type { NodeStore, ReplicaLinks } from '@seriatim/storage';
import type { PeerCalls } from '../contracts/cluster.ts';
import type { ControlContext } from '../control/context.ts';
import { memberOf } from '../meta/membership.ts';
import { heldReplicas } from '../meta/model.ts';
import { CALL_KINDS, callPeer, type PeerCall, servePeer } from '../peer/call.ts';
import { opaque } from '../peer/codec.ts';

/**
 * Time that one replica has to answer before the next is asked, milliseconds. It is short, because
 * a reader waits.
 */
const ANSWER_MILLISECONDS = 700;

/**
 * A node that an operator removes counts as gone when it is down, and has not answered for this
 * long.
 */
const GONE_MILLISECONDS = 60_000;
/** Longer than the pause between two attempts of a repair. An older failure says nothing. */
const FAILURE_MILLISECONDS_MAX = 120_000;

/** Asks for committed records that are damaged on this node. The storage encodes the bodies. */
export const RECORDS: PeerCall<Uint8Array, Uint8Array> = {
  kind: CALL_KINDS.records,
  request: opaque,
  answer: opaque,
};

type Context = Pick<
  ControlContext,
  'node' | 'clock' | 'calls' | 'leaders' | 'state' | 'knownNodes' | 'alive'
>;

/** Asks the leader first: it certainly has what was committed. */
export function replicaLinks(context: Context): ReplicaLinks {
  const { alive, clock, calls, leaders, state } = context;
  const failures = new Map<NodeId, { readonly since: number; readonly last: number }>();
  /** Notes that a node has not answered. True if nobody should wait for its records any more. */
  const isGone = (node: NodeId): boolean => {
    const now = clock.now();
    const known = failures.get(node);
    const since = known !== undefined && now - known.last <= FAILURE_MILLISECONDS_MAX ? known.since : now;
    failures.set(node, { since, last: now });
    return (
      now - since >= GONE_MILLISECONDS &&
      !alive(node) &&
      memberOf(state.membership, node)?.state === 'leaving'
    );
  };
  return {
    async *ask(shard, question) {
      const leader = leaders.leader(shard)?.node;
      const nodes = othersWith(context, shard).sort((a, b) => Number(b === leader) - Number(a === leader));
      for (const node of nodes) {
        const deadline = clock.now() + ANSWER_MILLISECONDS;
        const answer = await callPeer(calls, node, RECORDS, question, deadline).catch(() => null);
        if (answer !== null) failures.delete(node);
        if (answer !== null || !isGone(node)) yield answer;
      }
    },
  };
}

/** Answers other nodes from this disk. */
export function serveRecords(calls: PeerCalls, store: Pick<NodeStore, 'answer'>): void {
  servePeer(calls, RECORDS, (question) => store.answer(question));
}

function othersWith({ knownNodes, node, state }: Context, shard: ShardId): NodeId[] {
  const owner = state.shardOwner(shard);
  const placed = owner && heldReplicas(owner.partition).map((replica) => replica.node);
  const nodes = shard === META_SHARD || placed === undefined ? knownNodes() : placed;
  return nodes.filter((other) => other !== node);
}
