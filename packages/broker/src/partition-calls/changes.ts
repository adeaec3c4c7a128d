/** Asks the leader of a partition which groups have changed. */
import { RefusalError } from '@seriatim/protocol';
import type { Changes, ChangesQuestion } from '../contracts/changes.ts';
import { CALL_KINDS } from '../peer/call.ts';
import { binary, bytes, type Field, list, nullable, record, varint } from '../peer/codec.ts';
import { type LeaderCall, replicaOf, type ShardRequest } from './leader-call.ts';

/** The longest time that a leader waits for a change. */
export const CHANGES_WAIT_MILLISECONDS_MAX = 10_000;

export interface ChangesRequest extends ShardRequest, ChangesQuestion {
  /** The `term` of the last answer; 0: there was none. */
  readonly term: number;
}

export interface ChangesAnswer extends Changes {
  readonly term: number;
}

const filter: Field<Uint8Array> = {
  write: (writer, value) => writer.delimited(value),
  read: bytes.read,
};

/**
 * Calls Partition.changes. A leader of another term answers "all" at once, because it may not have
 * applied yet what the earlier leader has reported.
 */
export const CHANGES: LeaderCall<ChangesRequest, ChangesAnswer> = {
  kind: CALL_KINDS.changes,
  request: binary(
    record({
      shard: varint,
      asker: varint,
      term: varint,
      after: varint,
      waitMilliseconds: varint,
      filter,
    }),
  ),
  answer: binary(
    record({
      term: varint,
      index: varint,
      highWatermark: varint,
      firstOffset: varint,
      hashes: nullable(list(varint)),
    }),
  ),
  mayWait: ({ waitMilliseconds }) => waitMilliseconds > 0,
  async handle(ports, request) {
    const partition = replicaOf(ports, request.shard);
    const leader = ports.leaders.leader(request.shard);
    if (leader?.node !== ports.node)
      throw new RefusalError('NOT_LEADER', `node ${ports.node} does not lead shard ${request.shard}`);
    const { term } = leader;
    const after = term === request.term ? request.after : -1;
    const waitMilliseconds = Math.min(request.waitMilliseconds, CHANGES_WAIT_MILLISECONDS_MAX);
    return { ...(await partition.changes({ ...request, after, waitMilliseconds })), term };
  },
};
