/** Asks the leader of a partition, on this node or on another one. Never waits for an election. */
import type { NodeId, ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { NodeContext } from '../contracts/context.ts';
import type { Partition } from '../contracts/partition.ts';
import { callPeer, type PeerCall, servePeer } from '../peer/call.ts';

/**
 * After a hand-over, the old leader has this long to answer the requests that it had accepted,
 * milliseconds.
 */
const HANDOVER_MILLISECONDS = 100;

/** What calls need of their node. */
export type CallPorts = Pick<NodeContext, 'node' | 'clock' | 'leaders' | 'partitions' | 'calls'>;

/** A request for the leader of a shard. */
export interface ShardRequest {
  readonly shard: ShardId;
}

/** A call that the leader of a shard answers, with the same handler for its own node and others. */
export interface LeaderCall<Request, Answer, Ports = CallPorts> extends PeerCall<Request, Answer> {
  readonly handle: (ports: Ports, request: Request, deadline: number) => Promise<Answer>;
}

/**
 * Asks the leader once; `deadline` is in monotonic milliseconds. Rejects as the handler does, and
 * as {@link askRemoteLeader} does.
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

/** Answers a call of other nodes. Never forwards it again. */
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
 * Asks a leader that is another node. Rejects with NO_LEADER at once, and as {@link callPeer} and
 * {@link untilReplaced} do.
 */
export function askRemoteLeader<Request extends ShardRequest, Answer>(
  ports: Omit<CallPorts, 'partitions'>,
  call: PeerCall<Request, Answer>,
  request: NoInfer<Request>,
  deadline: number,
): Promise<Answer> {
  const leader = ports.leaders.leader(request.shard)?.node;
  return leader === undefined
    ? Promise.reject(new RefusalError('NO_LEADER', 'the partition has no leader at the moment'))
    : untilReplaced(ports, request.shard, leader, callPeer(ports.calls, leader, call, request, deadline));
}

/**
 * Waits for the answer of `leader`, but not for ever if that node is frozen. Rejects with
 * NOT_LEADER, outcome unknown, if `leader` has ceased to lead and has not answered
 * {@link HANDOVER_MILLISECONDS} later. The caller may then ask the new leader.
 */
function untilReplaced<Answer>(
  { leaders, clock }: Pick<CallPorts, 'leaders' | 'clock'>,
  shard: ShardId,
  leader: NodeId,
  answer: Promise<Answer>,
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
      cancel = clock.after(HANDOVER_MILLISECONDS, lookAgain);
    });
    const over = (): void => {
      end();
      cancel?.();
    };
    answer.finally(over).then(resolve, reject);
  });
}
