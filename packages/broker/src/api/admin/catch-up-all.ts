import { RefusalError } from '@seriatim/protocol';
import { CALL_KINDS, callPeer, type PeerCall, servePeer } from '../../peer/call.ts';
import { empty } from '../../peer/codec.ts';
import type { ApiContext } from '../context.ts';

/** A node that takes longer may be frozen. */
const ANSWER_MILLISECONDS = 1_000;

/** Answered when the node has all that the meta shard has acknowledged. */
export const CATCH_UP: PeerCall<null, null> = { kind: CALL_KINDS.catchUp, request: empty, answer: empty };

export const serveCatchUp = ({ calls, catchUp }: ApiContext): void =>
  servePeer(calls, CATCH_UP, (_request, deadline) => catchUp(deadline).then(() => null));

/** Waits until the other nodes know a change that this node has made. It skips a silent node. */
export async function catchUpAll(
  { alive, calls, clock, node, state }: ApiContext,
  deadline: number,
): Promise<void> {
  const end = Math.min(deadline, clock.now() + ANSWER_MILLISECONDS);
  const others = state.nodes().filter(({ id }) => id !== node && alive(id));
  await Promise.all(
    others.map(({ id }) =>
      callPeer(calls, id, CATCH_UP, null, end).catch((error: unknown) => {
        if (!(error instanceof RefusalError)) throw error;
      }),
    ),
  );
}
