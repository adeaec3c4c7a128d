import {
  type Cluster,
  type OrderedProducer,
  type Receipt,
  type SendResult,
  SeriatimError,
} from '@seriatim/client';
import {
  type BrokerConnection,
  guardSends,
  pinSequence,
  RecentMap,
  toSeriatimError,
} from '@seriatim/client/internal';
import {
  decodeOrderedProduceResponse,
  type OpenWriterResponse,
  type PartitionError,
} from '@seriatim/protocol';
import { messageOf, type Row } from '../outbox/row-codec.ts';
import { ageProbes } from './age-probe.ts';
import { type Batch, keyOf, type Outcome, type Position } from './batch.ts';
import { FullPartitions } from './full-partitions.ts';
import { TermEnded } from './term-ended.ts';

const QUESTION_MILLISECONDS = 5_000;
const SEND_MILLISECONDS = 15_000;
/** An older position is safe too. But a crash would leave a mark in a group that may have ended. */
const REMEMBER_MILLISECONDS = 60_000;
/** The group has ended, or has displaced the name. */
const POSITION_LOST: readonly string[] = ['WRITER_UNKNOWN', 'SEQUENCE_GAP'];
const TOO_LARGE: readonly string[] = ['BATCH_TOO_LARGE', 'MESSAGE_TOO_LARGE'];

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
  /** Where the last send has left each group. Only this epoch can raise `own` beyond that. */
  readonly #remembered = new RecentMap<{ readonly position: Position; readonly until: number }>();
  /** Topics in which all partitions were asked to fence: an ended group can begin again in any. */
  readonly #fenced = new Set<string>();
  readonly #full = new FullPartitions();
  #opening: { readonly topic: string; readonly opened: Promise<Opened> } | null = null;

  /** `signal` closes it. */
  constructor(cluster: Cluster, name: string, signal: AbortSignal) {
    this.#cluster = cluster;
    this.#name = name;
    this.#signal = signal;
  }

  /** Gives a position for a new mark, once. If it is out of date, the broker refuses the send. */
  takeRemembered(batch: Batch): Position | undefined {
    const last = this.#remembered.get(keyOf(batch));
    this.#remembered.delete(keyOf(batch));
    return last !== undefined && last.until > performance.now() ? last.position : undefined;
  }

  /**
   * Fences older epochs, and gives the final position of each group, or its error.
   * `OrderedProducer.positions` would fail all groups because of one partition.
   */
  async positions(topic: string, batches: readonly Batch[]): Promise<(Position | SeriatimError)[]> {
    const opened = await this.#opened(topic);
    if (!this.#fenced.has(topic)) await this.#ask(opened, topic, []);
    this.#fenced.add(topic);
    const groups = batches.map(({ group }) => group);
    const answer = await this.#ask(opened, topic, groups);
    const errors = errorsByIndex(answer.partitionErrors);
    if (batches.some((batch, index) => !errors.has(index) && this.#doubtful.has(keyOf(batch))))
      throw new TermEnded();
    return batches.map(
      (_, index) =>
        errors.get(index) ?? {
          clusterId: opened.clusterId,
          featureLevel: answer.featureLevel ?? 0,
          partition: answer.partitions[index] ?? 0,
          own: answer.lastProducerSequences[index] ?? 0,
          all: answer.lastGroupSequences[index] ?? 0,
        },
    );
  }

  /** Sends {@link ageProbes}, and gives the refusal of each batch's probe. */
  async probe(topic: string, batches: readonly Batch[]): Promise<SeriatimError[]> {
    try {
      const { producerId, epoch, clusterId } = await this.#opened(topic);
      const answer = await this.#call('OrderedProduce', clusterId, (connection, timeoutMilliseconds) =>
        connection.orderedProduce(ageProbes(topic, batches, producerId, epoch), timeoutMilliseconds),
      );
      const errors = errorsByIndex(decodeOrderedProduceResponse(answer).partitionErrors);
      return batches.map(
        (_, index) => errors.get(index) ?? new SeriatimError('INTERNAL', 'the broker did not refuse a probe'),
      );
    } catch (error) {
      if (!(error instanceof SeriatimError)) throw error;
      if (!TOO_LARGE.includes(error.code) || batches.length === 1) return batches.map(() => error);
      const half = batches.length >> 1;
      const first = await this.probe(topic, batches.slice(0, half));
      return [...first, ...(await this.probe(topic, batches.slice(half)))];
    }
  }

  /** Sends a marked batch, or its first rows. The broker stores them only right after `before`. */
  async send(batch: Batch, before: Position, rows: readonly Row[] = batch.rows): Promise<Outcome> {
    const { topic, group } = batch;
    const { producer } = await this.#opened(topic);
    this.#requireCluster(before.clusterId);
    const answer = await this.#full.attempt(topic, before.partition, () => {
      const last = { group, partition: before.partition, lastProducerSequence: before.own };
      if (!pinSequence(producer, topic, last)) throw new TermEnded();
      const messages = rows.map((row) => messageOf(row, batch));
      return producer.sendMessageGroupBatch(topic, group, messages).catch(toSeriatimError);
    });
    if (answer instanceof SeriatimError) return this.#failed(producer, batch, before, rows, answer);
    const { partition, sequence } = answer.at(-1) as Receipt;
    const position = { ...before, partition, own: before.own + rows.length, all: sequence };
    this.#remembered.set(keyOf(batch), { position, until: performance.now() + REMEMBER_MILLISECONDS });
    return { batch, stored: rows };
  }

  async #failed(
    producer: OrderedProducer,
    batch: Batch,
    before: Position,
    rows: readonly Row[],
    error: SeriatimError,
  ): Promise<Outcome> {
    if (error.code === 'CLOSED' || error.code === 'PRODUCER_FENCED') throw new TermEnded();
    producer.resumeGroup(batch.topic, batch.group);
    const count = (error.details['result'] as SendResult | undefined)?.stored ?? 0;
    const isUnknown = error.outcome === 'unknown';
    if (isUnknown) this.#doubtful.add(keyOf(batch));
    else if (POSITION_LOST.includes(error.code)) return { batch, stored: rows.slice(0, count) };
    // In an outage, a question fails sooner than a send, and leaves nothing in doubt.
    if (isUnknown || error.retryable) this.#remembered.clear();
    const mayBeLaterRow = !(isUnknown || error.retryable) && rows.length > 1;
    if (mayBeLaterRow && count > 0) return { batch, stored: rows.slice(0, count) };
    if (mayBeLaterRow) return this.send(batch, before, rows.slice(0, rows.length >> 1));
    const failure = {
      type: isUnknown ? 'unknown' : 'refused',
      error,
      rows: rows.slice(count, count + 1),
    } as const;
    return { batch, stored: rows.slice(0, count), failure };
  }

  #ask(
    { producerId, epoch, clusterId }: Opened,
    topic: string,
    groups: string[],
  ): Promise<OpenWriterResponse> {
    const writer = { producerName: this.#name, producerId, epoch, instance: '', previousEpoch: 0 };
    return this.#call('OpenWriter', clusterId, (connection, timeoutMilliseconds) =>
      connection.call('OpenWriter', { ...writer, topic, groups }, timeoutMilliseconds),
    );
  }

  async #call<Answer>(
    name: string,
    clusterId: string,
    attempt: (connection: BrokerConnection, timeoutMilliseconds: number) => Promise<Answer>,
  ): Promise<Answer> {
    const limits = { timeout: QUESTION_MILLISECONDS, signal: this.#signal };
    const answer = await this.#cluster
      .retrying(name, limits, ({ connection, timeoutMilliseconds }) => {
        this.#requireCluster(clusterId);
        return attempt(connection, timeoutMilliseconds);
      })
      .catch(toSeriatimError);
    this.#requireCluster(clusterId);
    if (answer instanceof SeriatimError) throw answer.code === 'PRODUCER_FENCED' ? new TermEnded() : answer;
    return answer;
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
      timeout: SEND_MILLISECONDS,
    });
    const abort = (): void => {
      this.#signal.removeEventListener('abort', abort);
      producer.abort();
    };
    this.#signal.addEventListener('abort', abort);
    producer.events.on('retry', (event) => this.#full.note(event));
    const opened = new Promise<Opened>((resolve) => {
      producer.events.once('identity', (identity) => {
        // In a new cluster, the producer takes a new epoch by itself. No mark covers that.
        producer.events.once('identity', abort);
        // A successor can't fence a partition that is created later.
        guardSends(producer, identity);
        resolve({ ...identity, producer, clusterId: this.#cluster.identity.id });
      });
    });
    try {
      await producer.positions(topic, [], { timeout: QUESTION_MILLISECONDS });
    } catch (error) {
      abort();
      throw error;
    }
    this.#fenced.add(topic);
    return opened;
  }

  #requireCluster(clusterId: string): void {
    if (this.#cluster.identity.id !== clusterId) throw new TermEnded();
  }
}

function errorsByIndex(partitionErrors: readonly PartitionError[]): Map<number, SeriatimError> {
  const errors = new Map<number, SeriatimError>();
  for (const { code, message, messageIndexes } of partitionErrors) {
    const error = new SeriatimError(code as SeriatimError['code'], message);
    for (const index of messageIndexes) errors.set(index, error);
  }
  return errors;
}
