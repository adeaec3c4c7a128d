import type { NodeId } from '@seriatim/multiraft';
import { type Outcome, RefusalError } from '@seriatim/protocol';
import type { PeerCalls } from '../../contracts/cluster.ts';
import type { Fitness } from '../../contracts/fitness.ts';

interface OpenCall {
  readonly to: NodeId;
  readonly reject: (error: RefusalError) => void;
}

/**
 * Ends the calls to a node as soon as that node is silent, and refuses new ones. The links to it
 * stay open for seconds longer.
 */
export function watchedCalls(calls: PeerCalls, fitness: Fitness): PeerCalls {
  const open = new Set<OpenCall>();
  fitness.onChange(() => {
    for (const { to, reject } of open) if (fitness.isSilent(to)) reject(silence(to, 'unknown'));
  });
  return {
    handle: (kind, handler) => calls.handle(kind, handler),
    call(to, kind, parts, deadline) {
      if (fitness.isSilent(to)) return Promise.reject(silence(to, 'not-applied'));
      return new Promise((resolve, reject) => {
        const call = { to, reject };
        open.add(call);
        calls
          .call(to, kind, parts, deadline)
          .then(resolve, reject)
          .finally(() => open.delete(call));
      });
    },
  };
}

const silence = (node: NodeId, outcome: Outcome): RefusalError =>
  new RefusalError('PEER_UNREACHABLE', `node ${node} does not answer this node`, { outcome });
