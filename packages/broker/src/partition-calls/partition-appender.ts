/** Sends a batch to the leader of its partition. */
import { type ErrorCode, RefusalError } from '@seriatim/protocol';
import type { AppendAnswer, AppendBatch, AppendRefusal } from '../contracts/cluster.ts';
import { CALL_KINDS } from '../peer/call.ts';
import {
  decodeAppendAnswer,
  decodeAppendBatch,
  encodeAppendAnswer,
  encodeAppendBatch,
} from './append-codec.ts';
import { type AskLeader, askLeader, type CallPorts, type LeaderCall, replicaOf } from './leader-call.ts';

/** An answer, and the node that was asked. `leader` is 0 if this node knew no leader. */
export interface Appended {
  readonly answer: AppendAnswer;
  readonly leader: number;
}

/** Calls {@link Partition.append} at the partition's leader. */
export const APPEND: LeaderCall<AppendBatch, AppendAnswer> = {
  kind: CALL_KINDS.append,
  request: { encode: encodeAppendBatch, decode: decodeAppendBatch },
  answer: { encode: (answer) => [encodeAppendAnswer(answer)], decode: decodeAppendAnswer },
  handle: (ports, batch, deadline) => replicaOf(ports, batch.shard).append(batch, deadline),
};

const refusal = (code: ErrorCode, message: string, notApplied: boolean): AppendRefusal => ({
  type: 'refusal',
  code,
  message,
  notApplied,
});

/**
 * Appends `batch` at the leader of its shard, and resolves by `deadline` (monotonic milliseconds).
 * It never rejects: every error becomes a refusal.
 */
export async function appendToLeader(
  ports: CallPorts,
  batch: AppendBatch,
  deadline: number,
  askFenced?: AskLeader,
): Promise<Appended> {
  const leader = ports.leaders.leader(batch.shard)?.node ?? 0;
  const asked = askFenced?.(APPEND, batch, deadline) ?? askLeader(ports, APPEND, batch, deadline);
  return { answer: await asked.catch(refusalOf), leader };
}

function refusalOf(error: unknown): AppendRefusal {
  if (error instanceof RefusalError) {
    // A leader that does not answer by the deadline has no quorum, or no longer leads. So tell the
    // client to try again, not that its deadline was too short.
    if (error.code === 'DEADLINE' && error.outcome === 'unknown') {
      return refusal('NOT_COMMITTED', error.message, false);
    }
    return refusal(error.code, error.message, error.outcome === 'not-applied');
  }
  return refusal('INTERNAL', error instanceof Error ? error.message : String(error), false);
}
