/**
 * A node with a stalled disk learns nothing new from the meta shard. It passes the calls that need
 * such news to the meta leader, for the sake of clients that know no other node. The leader checks
 * the caller's rights again, because the stalled node can't know of a revocation.
 */

import { META_SHARD, type NodeId } from '@seriatim/multiraft';
import { ERRORS, RefusalError, type SmallCalls, toRefusal } from '@seriatim/protocol';
import type { Attempt } from '@seriatim/protocol/attempts';
import type { Caller, Origin } from '../access/caller.ts';
import type { NodeContext } from '../contracts/context.ts';
import { attemptId, sendId } from '../meta/fence-table.ts';
import { CALL_KINDS, callPeer, type PeerCall } from '../peer/call.ts';
import {
  binary,
  bytes,
  type Codec,
  type Field,
  json,
  jsonAnswer,
  list,
  record,
  text,
  varint,
} from '../peer/codec.ts';
import type { ApiContext } from './context.ts';

/** A call whose row says `isList`. */
interface ForwardedList {
  readonly origin: Origin;
  readonly name: keyof SmallCalls;
  readonly request: SmallCalls[keyof SmallCalls][0];
}

export const FORWARDED_LIST: PeerCall<ForwardedList, SmallCalls[keyof SmallCalls][1]> = {
  kind: CALL_KINDS.forwardedList,
  request: json('forwarded list call'),
  answer: jsonAnswer(),
};

interface ForwardedProduce {
  readonly origin: Origin;
  /** An OrderedProduceRequest. */
  readonly request: Buffer;
  readonly attempt?: Attempt | undefined;
}

const ATTEMPT = record<Attempt>({ client: text, number: varint, givenUp: list(varint) });
/** It comes last, so a request without an attempt ends before it. */
const trailingAttempt: Field<Attempt | undefined> = {
  write: (writer, attempt) => attempt && ATTEMPT.write(writer, attempt),
  read: (reader) => (reader.done ? undefined : ATTEMPT.read(reader)),
};

const response: Codec<Buffer> = {
  encode: (message) => [message],
  decode: ({ buffer, byteOffset, length }) => Buffer.from(buffer, byteOffset, length),
};

export const FORWARDED_PRODUCE: PeerCall<ForwardedProduce, Buffer> = {
  kind: CALL_KINDS.forwardedProduce,
  request: binary(
    record<ForwardedProduce>({
      origin: record<Origin>({ name: text, createdMs: varint, address: text }),
      request: bytes,
      attempt: trailingAttempt,
    }),
  ),
  answer: response,
};

/** The node that should handle this node's calls; undefined: this node itself. */
export function forwardingTarget({ fitness, leaders, node }: NodeContext): NodeId | undefined {
  if (fitness.trouble !== 'stalled-disk') return undefined;
  const leader = leaders.leader(META_SHARD)?.node;
  return leader === undefined || leader === node || fitness.isSilent(leader) ? undefined : leader;
}

/**
 * Resolves with the other node's response. Resolves with null if that node can't serve the call
 * now and has changed nothing. Rejects with a final refusal, and if the outcome is unknown.
 */
export async function forward<Request, Response>(
  { calls }: NodeContext,
  to: NodeId,
  call: PeerCall<Request, Response>,
  request: Request,
  deadline: number,
): Promise<Response | null> {
  try {
    return await callPeer(calls, to, call, request, deadline);
  } catch (error) {
    const isRetryable = error instanceof RefusalError && ERRORS[error.code].retryable;
    if (isRetryable && error.outcome === 'not-applied') return null;
    throw error;
  }
}

/** Like {@link forward}. If the client numbers no attempts, this node fences a lost request. */
export async function forwardProduce(
  context: ApiContext,
  to: NodeId,
  request: ForwardedProduce,
  deadline: number,
): Promise<Buffer | null> {
  const { fences } = context;
  if (request.attempt !== undefined) return forward(context, to, FORWARDED_PRODUCE, request, deadline);
  const attempt = { client: fences.newId(), number: 1, givenUp: [] };
  try {
    return await forward(context, to, FORWARDED_PRODUCE, { ...request, attempt }, deadline);
  } catch (error) {
    if (toRefusal(error).outcome === 'unknown')
      await fences.addAndAwaitPeer([sendId(attemptId(attempt))], deadline);
    throw error;
  }
}

/** Passes a request that stores nothing to all other nodes, and ignores their answers. */
export function forwardToAll(context: ApiContext, request: ForwardedProduce, deadline: number): void {
  const others = context.state.nodes().filter(({ id }) => id !== context.node);
  void Promise.allSettled(others.map(({ id }) => forward(context, id, FORWARDED_PRODUCE, request, deadline)));
}

/** The caller of a forwarded call. Rejects with UNAUTHENTICATED if its identity is revoked. */
export async function callerOf(context: ApiContext, origin: Origin, deadline: number): Promise<Caller> {
  const find = (): Caller | null => {
    try {
      return context.admitRelayed(origin, null).caller;
    } catch (error) {
      if (error instanceof RefusalError) return null;
      throw error;
    }
  };
  if (find() === null) await context.catchUp(deadline);
  const caller = find();
  if (caller === null) throw new RefusalError('UNAUTHENTICATED', `the identity "${origin.name}" was revoked`);
  return caller;
}
