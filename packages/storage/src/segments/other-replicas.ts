/** Asks other replicas for committed records that are damaged here. */
import type { ShardId } from '@seriatim/multiraft';
import { decodeAnswer, encodeQuestion, type ReplicaAnswer } from './record-exchange.ts';
import type { RecordQuestion, RecordsFound } from './record-lookup.ts';

/** How a node reaches the other replicas of its shards. */
export interface ReplicaLinks {
  /**
   * Asks the other replicas of a shard, one after another, until the caller has what it needs.
   * Yields what `NodeStore.answer` returns there, or null if that replica did not answer.
   */
  ask(shard: ShardId, question: Uint8Array): AsyncIterable<Uint8Array | null>;
}

/**
 * Why no other replica gave the records. `removed`: retention removed them on all others. `none`:
 * no replica has an undamaged copy. `silent`: a replica that may have one did not answer.
 */
export type NotFound = 'removed' | 'none' | 'silent';

/** The first usable answer of another replica. Each byte of it was verified. */
export async function askOthers(
  links: ReplicaLinks | null,
  shard: ShardId,
  question: RecordQuestion,
): Promise<RecordsFound | NotFound> {
  if (links === null) return 'silent';
  const said = new Set<ReplicaAnswer['type'] | 'silent'>();
  for await (const bytes of links.ask(shard, encodeQuestion(shard, question))) {
    const answer = bytes === null ? null : read(bytes, shard);
    if (answer?.type === 'records' && answers(question, answer)) return answer;
    said.add(answer === null || answer.type === 'records' ? 'silent' : answer.type);
  }
  if (said.has('silent') || said.has('unknown')) return 'silent';
  return said.has('below') && !said.has('damaged') ? 'removed' : 'none';
}

function read(bytes: Uint8Array, shard: ShardId): ReplicaAnswer | null {
  try {
    return decodeAnswer(bytes, shard);
  } catch {
    // Damaged on its way, or sent by another version: treat it as no answer.
    return null;
  }
}

/** Whether an answer has what was asked for. A replica that lags may not have it yet. */
function answers(question: RecordQuestion, { records, nextOffset }: RecordsFound): boolean {
  const first = records[0];
  switch (question.type) {
    case 'index':
      return first !== undefined && records.every(({ entry }, i) => entry.index === question.from + i);
    case 'offset':
      return first?.description != null && first.description.offset <= question.offset;
    case 'group':
      return nextOffset > question.offset;
    case 'time':
      return first !== undefined;
  }
}
