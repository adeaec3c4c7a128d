/**
 * A node with a stalled disk learns no routes. It passes produce requests to the meta leader, for
 * the sake of clients that know no other node.
 */
import { META_SHARD, type NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { NodeContext } from '../../contracts/context.ts';
import { CALL_KINDS, callPeer, type PeerCall } from '../../peer/call.ts';
import type { Codec } from '../../peer/codec.ts';

const message: Codec<Buffer> = {
  encode: (bytes) => [bytes],
  decode: ({ buffer, byteOffset, length }) => Buffer.from(buffer, byteOffset, length),
};

/** An OrderedProduceRequest and its response. The sender has checked the caller's rights. */
export const FORWARDED_PRODUCE: PeerCall<Buffer, Buffer> = {
  kind: CALL_KINDS.forwardedProduce,
  request: message,
  answer: message,
};

/** The node that should handle this node's produce requests; undefined: this node itself. */
export function forwardingTarget({ fitness, leaders, node }: NodeContext): NodeId | undefined {
  if (fitness.trouble !== 'stalled-disk') return undefined;
  const leader = leaders.leader(META_SHARD)?.node;
  return leader === undefined || leader === node || fitness.isSilent(leader) ? undefined : leader;
}

/**
 * Resolves with the other node's response. Resolves with null if that node has refused the request
 * and stored nothing, as a node of an earlier release does. Rejects if the outcome is unknown.
 */
export async function forwardProduce(
  { calls }: NodeContext,
  to: NodeId,
  request: Buffer,
  deadline: number,
): Promise<Buffer | null> {
  try {
    return await callPeer(calls, to, FORWARDED_PRODUCE, request, deadline);
  } catch (error) {
    if (error instanceof RefusalError && error.outcome === 'not-applied') return null;
    throw error;
  }
}
