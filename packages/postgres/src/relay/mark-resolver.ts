import { type Cluster, type DescribeTopicResponse, SeriatimError } from '@seriatim/client';
import { toSeriatimError } from '@seriatim/client/internal';
import type { RowKey } from '../outbox/row-codec.ts';
import { outboxIdOf } from '../outbox-id.ts';
import type { Batch, Mark, Outcome, Position } from './batch.ts';
import { hasCheckableAge } from './earlier/mark-age.ts';

/** How many messages of a restored group the relay reads to find its own. */
const SEARCHED_MESSAGES_MAX = 100_000;
const FORGOTTEN =
  'a send was interrupted, and the group might have ended or forgotten the relay since, so nobody knows whether it was stored; call retry(id) to send it again, or skip(id) to delete all of its messages';

export interface Interrupted {
  readonly batch: Batch;
  readonly mark: Mark;
  /** The position of the mark's name, after its send was fenced. */
  readonly now: Position;
}

/** True for a name's first send that has left no trace, if the broker can check its age. */
export function needsProbe({ batch, mark, now }: Interrupted): boolean {
  const { before } = mark;
  if (now.clusterId !== before.clusterId || before.own > 0 || now.own > 0) return false;
  // The database's clock has gone back, so the age is unknown.
  if (batch.markedAt > performance.now()) return false;
  return hasCheckableAge(mark);
}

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

  async resolve({ batch, mark, now }: Interrupted, probeRefusal?: SeriatimError): Promise<Outcome> {
    const counted = mark.rows.slice(0, Math.max(0, now.own - mark.before.own));
    if (now.clusterId !== mark.before.clusterId)
      return { batch, stored: counted.length === 0 ? [] : await this.#search(batch, mark, counted) };
    if (now.own > 0 || !(await this.#mayHaveEnded(batch, probeRefusal))) return { batch, stored: counted };
    return forgotten(batch, mark);
  }

  async #mayHaveEnded(batch: Batch, probeRefusal?: SeriatimError): Promise<boolean> {
    if (probeRefusal?.code === 'SEQUENCE_CONFLICT') return false;
    if (probeRefusal !== undefined && probeRefusal.code !== 'WRITER_UNKNOWN') throw probeRefusal;
    // A group ends only after retention has removed its messages.
    this.#description ??= this.#cluster.admin.topics.get(batch.topic, { signal: this.#signal });
    const { partitions } = await this.#description;
    if (partitions.some(({ lowWatermark }) => lowWatermark > 0)) return true;
    if (!partitions.some(({ silent }) => silent)) return false;
    throw new SeriatimError('NO_LEADER', 'a partition does not say whether retention has removed messages');
  }

  /** In a restored cluster, the count might be that of an earlier topic or group of this name. */
  async #search({ topic, group }: Batch, { before }: Mark, rows: readonly RowKey[]): Promise<RowKey[]> {
    // The search is for one id, so it goes on in whatever is stored.
    const goOn = { onReset: (): void => {}, onRemoved: (): void => {} };
    const read = { topic, group, after: before.all, untilEnd: true, signal: this.#signal, ...goOn };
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
