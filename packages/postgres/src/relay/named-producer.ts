import { type Cluster, type OrderedProducer, type SendResult, SeriatimError } from '@seriatim/client';
import { toSeriatimError } from '@seriatim/client/internal';
import { messageOf, type Row } from '../outbox/row-codec.ts';
import { type Batch, keyOf, type Outcome, type Position } from './batch.ts';
import { TermEnded } from './term-ended.ts';

const QUESTION_MILLISECONDS = 5_000;
const SEND_MILLISECONDS = 15_000;
/** After these, the producer might not know its own sequence in the group. */
const SEQUENCE_LOST: readonly string[] = ['WRITER_UNKNOWN', 'SEQUENCE_GAP'];

interface Opened {
  readonly producer: OrderedProducer;
  readonly producerId: number;
  readonly epoch: number;
  readonly clusterId: string;
}

/** One epoch of a producer name, in one cluster. It throws TermEnded if it needs another epoch. */
export class NamedProducer {
  readonly #cluster: Cluster;
  readonly #name: string;
  readonly #signal: AbortSignal;
  /** Groups in which a failed send of this epoch can still arrive. Only a new epoch fences it. */
  readonly #doubtful = new Set<string>();
  #opening: { readonly topic: string; readonly opened: Promise<Opened> } | null = null;

  /** `signal` closes it. */
  constructor(cluster: Cluster, name: string, signal: AbortSignal) {
    this.#cluster = cluster;
    this.#name = name;
    this.#signal = signal;
  }

  /**
   * Fences older epochs, and gives the final position of each group, or its error.
   * `OrderedProducer.positions` would fail all groups because of one partition.
   */
  async positions(topic: string, batches: readonly Batch[]): Promise<(Position | SeriatimError)[]> {
    const { producerId, epoch, clusterId } = await this.#opened(topic);
    const groups = batches.map(({ group }) => group);
    const request = {
      producerName: this.#name,
      producerId,
      epoch,
      instance: '',
      previousEpoch: 0,
      topic,
      groups,
    };
    const limits = { timeoutMilliseconds: QUESTION_MILLISECONDS, signal: this.#signal };
    const answer = await this.#cluster
      .retrying('OpenWriter', limits, ({ connection, timeoutMilliseconds }) => {
        this.#requireCluster(clusterId);
        return connection.call('OpenWriter', request, timeoutMilliseconds);
      })
      .catch(toSeriatimError);
    this.#requireCluster(clusterId);
    if (answer instanceof SeriatimError) throw answer.code === 'PRODUCER_FENCED' ? new TermEnded() : answer;
    const errors = new Map<number, SeriatimError>();
    for (const { code, message, messageIndexes } of answer.partitionErrors) {
      const error = new SeriatimError(code as SeriatimError['code'], message);
      for (const index of messageIndexes) errors.set(index, error);
    }
    if (batches.some((batch, index) => !errors.has(index) && this.#doubtful.has(keyOf(batch))))
      throw new TermEnded();
    return batches.map(
      (_, index) =>
        errors.get(index) ?? {
          clusterId,
          own: answer.lastProducerSequences[index] ?? 0,
          all: answer.lastGroupSequences[index] ?? 0,
        },
    );
  }

  /** Sends a marked batch, or its first rows. */
  async send(batch: Batch, before: Position): Promise<Outcome> {
    // If the group ended now, its count would begin again, and would not fit the mark.
    const outcome = await this.#sendRows(batch, batch.rows, before.own > 0 ? before.all : undefined);
    if (outcome.failure?.type !== 'refused' || outcome.failure.error.code !== 'SEQUENCE_CONFLICT')
      return outcome;
    const [now] = await this.positions(batch.topic, [batch]).catch(() => []);
    if (now instanceof SeriatimError || now?.own !== before.own) return { batch, stored: [] };
    // Another producer has just sent to the group, so it is far from its end.
    return this.#sendRows(batch, batch.rows, undefined);
  }

  async #sendRows(
    batch: Batch,
    rows: readonly Row[],
    expectedSequence: number | undefined,
  ): Promise<Outcome> {
    const { topic, group } = batch;
    const { producer } = await this.#opened(topic);
    const messages = rows.map((row) => messageOf(row, batch));
    const error = await producer
      .sendMessageGroupBatch(topic, group, messages, { expectedSequence })
      .then(() => null, toSeriatimError);
    if (error === null) return { batch, stored: rows };
    if (error.code === 'CLOSED' || error.code === 'PRODUCER_FENCED') throw new TermEnded();
    producer.resumeGroup(topic, group);
    const count = (error.details['result'] as SendResult | undefined)?.stored ?? 0;
    const isUnknown = error.outcome === 'unknown' || SEQUENCE_LOST.includes(error.code);
    if (isUnknown) this.#doubtful.add(keyOf(batch));
    const mayBeLaterRow =
      !(isUnknown || error.retryable) && error.code !== 'SEQUENCE_CONFLICT' && rows.length > 1;
    if (mayBeLaterRow && count > 0) return { batch, stored: rows.slice(0, count) };
    if (mayBeLaterRow) return this.#sendRows(batch, rows.slice(0, rows.length >> 1), expectedSequence);
    const failure = {
      type: isUnknown ? 'unknown' : 'refused',
      error,
      rows: rows.slice(count, count + 1),
    } as const;
    return { batch, stored: rows.slice(0, count), failure };
  }

  /** An opening names one topic. If that fails, the other topics get their own attempts. */
  async #opened(topic: string): Promise<Opened> {
    for (;;) {
      this.#signal.throwIfAborted();
      this.#opening ??= { topic, opened: this.#open(topic) };
      const opening = this.#opening;
      try {
        return await opening.opened;
      } catch (error) {
        if (this.#opening === opening) this.#opening = null;
        if (opening.topic === topic || toSeriatimError(error).code === 'PEER_UNREACHABLE') throw error;
      }
    }
  }

  async #open(topic: string): Promise<Opened> {
    const producer = this.#cluster.producer({
      producerName: this.#name,
      timeoutMilliseconds: SEND_MILLISECONDS,
    });
    const abort = (): void => {
      this.#signal.removeEventListener('abort', abort);
      producer.abort();
    };
    this.#signal.addEventListener('abort', abort);
    const opened = new Promise<Opened>((resolve) => {
      producer.events.once('identity', (identity) => {
        // In a new cluster, the producer takes a new epoch by itself. No mark covers that.
        producer.events.once('identity', abort);
        resolve({ ...identity, producer, clusterId: this.#cluster.identity.id });
      });
    });
    try {
      await producer.positions(topic, [], { timeoutMilliseconds: QUESTION_MILLISECONDS });
    } catch (error) {
      abort();
      throw error;
    }
    return opened;
  }

  #requireCluster(clusterId: string): void {
    if (this.#cluster.identity.id !== clusterId) throw new TermEnded();
  }
}
