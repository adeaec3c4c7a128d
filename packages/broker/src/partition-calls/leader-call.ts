/** Asks the leader of a partition, on this node or on another one. Never waits for an election. */
import type { NodeId, ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { FrontPorts } from '../api/ports.ts';
import type { Partition } from '../contracts/partition.ts';
import { readAnswer, readRequest } from '../peer/peer-bytes.ts';

/**
 * After a hand-over, the old leader has this long to answer the requests that it had accepted,
 * milliseconds.
 */
const HANDOVER_MILLISECONDS = 100;

/** What calls need of their node. */
export type CallPorts = Pick<FrontPorts, 'node' | 'clock' | 'leaders' | 'partitions' | 'calls'>;

/** One kind of question: how a replica answers it, and how it travels between nodes. */
export interface Question<Asked extends { readonly shard: ShardId }, Answer> {
  /** Kind of the peer request. */
  readonly kind: number;
  readonly answer: (partition: Partition, asked: Asked, deadline: number) => Promise<Answer>;
  readonly encode: (asked: Asked) => readonly Uint8Array[];
  /** Throws a DecodeError, as {@link decodeAnswer} does. */
  readonly decode: (body: Uint8Array) => Asked;
  readonly encodeAnswer: (answer: Answer) => readonly Uint8Array[];
  readonly decodeAnswer: (body: Uint8Array) => Answer;
}

/**
 * Asks the leader once; `deadline` in monotonic milliseconds. Rejects with NO_LEADER at once, and
 * as {@link callLeader} does.
 */
export async function askLeader<Asked extends { readonly shard: ShardId }, Answer>(
  ports: CallPorts,
  question: Question<Asked, Answer>,
  asked: Asked,
  deadline: number,
): Promise<Answer> {
  const { shard } = asked;
  if (ports.leaders.leader(shard)?.node === ports.node) {
    return question.answer(replicaOf(ports, shard), asked, deadline);
  }
  const body = await callLeader(ports, shard, question.kind, question.encode(asked), deadline);
  return readAnswer(question.decodeAnswer, body);
}

/** Answers questions of other nodes. Never forwards them again. */
export function serveLeader<Asked extends { readonly shard: ShardId }, Answer>(
  ports: CallPorts,
  question: Question<Asked, Answer>,
): void {
  ports.calls.handle(question.kind, async (_from, body, deadline) => {
    const asked = readRequest(question.decode, body);
    return question.encodeAnswer(await question.answer(replicaOf(ports, asked.shard), asked, deadline));
  });
}

function replicaOf({ node, partitions }: CallPorts, shard: ShardId): Partition {
  const partition = partitions.get(shard);
  if (partition !== undefined) return partition;
  throw new RefusalError('NOT_LEADER', `node ${node} has no open replica of shard ${shard}; try again`);
}

/**
 * Sends a question to the other node that leads a shard. Rejects with NO_LEADER at once, and as
 * {@link PeerCalls.call} does.
 */
export async function callLeader(
  ports: Omit<CallPorts, 'partitions'>,
  shard: ShardId,
  kind: number,
  parts: readonly Uint8Array[],
  deadline: number,
): Promise<Uint8Array> {
  const leader = ports.leaders.leader(shard)?.node;
  if (leader === undefined) throw new RefusalError('NO_LEADER', 'the partition has no leader at the moment');
  return untilReplaced(ports, shard, leader, ports.calls.call(leader, kind, parts, deadline));
}

/**
 * Waits for the answer of `leader`, but not for ever if that node is frozen. Rejects with
 * NOT_LEADER, outcome unknown, if `leader` has ceased to lead and has not answered
 * {@link HANDOVER_MILLISECONDS} later. The caller may then ask the new leader.
 */
function untilReplaced(
  { leaders, clock }: Pick<CallPorts, 'leaders' | 'clock'>,
  shard: ShardId,
  leader: NodeId,
  answer: Promise<Uint8Array>,
): Promise<Uint8Array> {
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
