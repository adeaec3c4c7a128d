/** Asks the leader of a partition, on this node or on another one. Never waits for an election. */
import type { NodeId, ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { NodeContext } from '../contracts/context.ts';
import type { Partition } from '../contracts/partition.ts';
import { callPeer, type PeerCall, servePeer } from '../peer/call.ts';

/** How long a caller still waits for an answer after the asked node has stopped leading. */
const HANDOVER_MILLISECONDS = 100;
/** The same for an operator's action. Only the asked node can say whether it took effect. */
const ACTION_HANDOVER_MILLISECONDS = 3_000;

export type CallPorts = Pick<NodeContext, 'node' | 'clock' | 'leaders' | 'partitions' | 'calls'>;

export interface ShardRequest {
  readonly shard: ShardId;
}

interface RemoteCall<Request, Answer> extends PeerCall<Request, Answer> {
  /** True for an operator's action, whose result the next leader can't give. */
  readonly isAction?: (request: Request) => boolean;
  /** The group that such an action changes, if it is about one. */
  readonly groupOf?: (request: Request) => string | undefined;
}

/** A call that a shard's leader answers. One handler serves both local and remote callers. */
export interface LeaderCall<Request, Answer, Ports = CallPorts> extends RemoteCall<Request, Answer> {
  readonly handle: (ports: Ports, request: Request, deadline: number) => Promise<Answer>;
}

/** {@link askLeader} with its ports bound. */
export type AskLeader = <Request extends ShardRequest, Answer>(
  call: LeaderCall<Request, Answer>,
  request: NoInfer<Request>,
  deadline: number,
) => Promise<Answer>;

/**
 * Asks the leader once. `deadline` is in monotonic milliseconds. Rejects with the errors of the
 * call's handler and of {@link askRemoteLeader}.
 */
export async function askLeader<Request extends ShardRequest, Answer, Ports extends CallPorts>(
  ports: NoInfer<Ports>,
  call: LeaderCall<Request, Answer, Ports>,
  request: NoInfer<Request>,
  deadline: number,
): Promise<Answer> {
  return ports.leaders.leader(request.shard)?.node === ports.node
    ? call.handle(ports, request, deadline)
    : askRemoteLeader(ports, call, request, deadline);
}

/** Answers this call for other nodes. The request is never forwarded to a third node. */
export function serveLeader<Request, Answer, Ports extends CallPorts>(
  ports: NoInfer<Ports>,
  call: LeaderCall<Request, Answer, Ports>,
): void {
  servePeer(ports.calls, call, (request, deadline) => call.handle(ports, request, deadline));
}

/** This node's replica of a shard. Throws NOT_LEADER if none is open. */
export function replicaOf({ node, partitions }: CallPorts, shard: ShardId): Partition {
  const partition = partitions.get(shard);
  if (partition !== undefined) return partition;
  throw new RefusalError('NOT_LEADER', `node ${node} has no open replica of shard ${shard}; try again`);
}

/**
 * Asks a leader on another node. Rejects with NO_LEADER at once if no leader is known. Also rejects
 * with the errors of {@link callPeer} and {@link untilReplaced}.
 */
export function askRemoteLeader<Request extends ShardRequest, Answer>(
  ports: Omit<CallPorts, 'partitions'>,
  call: RemoteCall<Request, Answer>,
  request: NoInfer<Request>,
  deadline: number,
): Promise<Answer> {
  const leader = ports.leaders.leader(request.shard)?.node;
  if (leader === undefined)
    return Promise.reject(new RefusalError('NO_LEADER', 'the partition has no leader at the moment'));
  const answer = callPeer(ports.calls, leader, call, request, deadline);
  const milliseconds = call.isAction?.(request) ? ACTION_HANDOVER_MILLISECONDS : HANDOVER_MILLISECONDS;
  return untilReplaced(ports, request.shard, leader, answer, milliseconds);
}

/**
 * Waits for the answer of `leader`, which might be frozen. If that node stops leading, it has
 * `milliseconds` more to answer. After that, the promise rejects with NOT_LEADER and an unknown
 * outcome, and the caller can ask the new leader.
 */
function untilReplaced<Answer>(
  { leaders, clock }: Pick<CallPorts, 'leaders' | 'clock'>,
  shard: ShardId,
  leader: NodeId,
  answer: Promise<Answer>,
  milliseconds: number,
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    let cancel: (() => void) | null = null;
    const leads = (): boolean => leaders.leader(shard)?.node === leader;
    const lookAgain = (): void => {
      cancel = null;
      if (leads()) return;
      end();
      const message = `node ${leader} ceased to lead the partition and had not answered`;
      reject(new RefusalError('NOT_LEADER', message, { outcome: 'unknown' }));
    };
    const end = leaders.onChange((changed) => {
      if (changed !== shard || cancel !== null || leads()) return;
      cancel = clock.after(milliseconds, lookAgain);
    });
    const over = (): void => {
      end();
      cancel?.();
    };
    answer.finally(over).then(resolve, reject);
  });
}
