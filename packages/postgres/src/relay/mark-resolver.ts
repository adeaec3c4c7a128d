import { type Cluster, type DescribeTopicResponse, SeriatimError } from '@seriatim/client';
import { toSeriatimError } from '@seriatim/client/internal';
import { groupLifeOf, messageLifeOf } from '@seriatim/protocol';
import type { RowKey } from '../outbox/row-codec.ts';
import { outboxIdOf } from '../outbox-id.ts';
import type { Batch, Mark, Outcome, Position } from './batch.ts';
import { LOG_END_AGE_MILLISECONDS_MAX } from './log-ends.ts';

/** How many messages of a restored group the relay reads to find its own. */
const SEARCHED_MESSAGES_MAX = 100_000;
const FORGOTTEN =
  'a send was interrupted, and the group might have ended or forgotten the relay since, so nobody knows whether it was stored; call retry(id) to send it again, or skip(id) to delete all of its messages';

/** The outcome of a marked send of which the broker has no evidence left. */
export function forgotten(batch: Batch, { rows }: Mark): Outcome {
  const error = new SeriatimError('WRITER_UNKNOWN', FORGOTTEN, { outcome: 'unknown' });
  return { batch, stored: [], failure: { type: 'forgotten', error, rows } };
}

/** Finds out which rows of interrupted sends to one topic are stored. It serves one round. */
export class MarkResolver {
  readonly #cluster: Cluster;
  readonly #signal: AbortSignal;
  #description: Promise<DescribeTopicResponse> | undefined;

  constructor(cluster: Cluster, signal: AbortSignal) {
    this.#cluster = cluster;
    this.#signal = signal;
  }

  /** `now` is the position of the mark's name, after its send was fenced. */
  async resolve(batch: Batch, mark: Mark, now: Position): Promise<Outcome> {
    const counted = mark.rows.slice(0, Math.max(0, now.own - mark.before.own));
    if (now.clusterId !== mark.before.clusterId)
      return { batch, stored: counted.length === 0 ? [] : await this.#search(batch, mark, counted) };
    if (now.own > 0 || !(await this.#mayHaveEnded(batch, mark))) return { batch, stored: counted };
    return forgotten(batch, mark);
  }

  async #mayHaveEnded({ topic: name, markedAt }: Batch, { before, logEnd }: Mark): Promise<boolean> {
    this.#description ??= this.#cluster.admin.topics.get(name, { signal: this.#signal });
    const { topic, partitions } = await this.#description;
    const age = performance.now() - markedAt;
    // The other half of each life is for clocks that differ.
    if (before.own === 0 && topic !== null && age < groupLifeOf(topic, false) / 2) {
      // If messages are gone that these settings would keep, the topic had others in between.
      const wouldKeep = age + LOG_END_AGE_MILLISECONDS_MAX < messageLifeOf(topic) / 2;
      if (!wouldKeep || logEnd === undefined) return false;
      return hasRemovedBeyond(
        partitions.filter(({ partition }) => partition === before.partition),
        logEnd,
      );
    }
    return hasRemovedBeyond(partitions, 0);
  }

  /** In a restored cluster, the count might be that of an earlier topic or group of this name. */
  async #search({ topic, group }: Batch, { before }: Mark, rows: readonly RowKey[]): Promise<RowKey[]> {
    const read = { topic, group, after: before.all, untilEnd: true, signal: this.#signal };
    let searched = 0;
    try {
      for await (const message of this.#cluster.reader().read(read)) {
        if (outboxIdOf(message) === rows.at(-1)?.id) return [...rows];
        if (++searched === SEARCHED_MESSAGES_MAX) break;
      }
    } catch (error) {
      if (toSeriatimError(error).code !== 'PERMISSION_DENIED') throw error;
    }
    return [];
  }
}

function hasRemovedBeyond(partitions: DescribeTopicResponse['partitions'], offset: number): boolean {
  if (partitions.some(({ lowWatermark }) => lowWatermark > offset)) return true;
  if (!partitions.some(({ silent }) => silent)) return false;
  throw new SeriatimError('NO_LEADER', 'a partition does not say whether retention has removed messages');
}
