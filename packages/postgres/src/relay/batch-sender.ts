import { createHash } from 'node:crypto';
import { type Cluster, SeriatimError } from '@seriatim/client';
import { toSeriatimError } from '@seriatim/client/internal';
import { type Batch, batchesBy, keyOf, keysOf, type Mark, type Outcome, type Position } from './batch.ts';
import type { Lease } from './lease.ts';
import { forgotten, type Interrupted, MarkResolver, needsProbe } from './mark-resolver.ts';
import { NamedProducer } from './named-producer.ts';

/** How long the relay leaves a topic out after a request for it has failed as a whole. */
const TOPIC_PAUSE_MILLISECONDS = 1_000;
/** A cluster never forgets a name, so a table takes only so many for each start of its server. */
const NAMES_MAX = 16;
/** With these errors, a relay on another machine might do better. */
const CUT_OFF: readonly string[] = [
  'PEER_UNREACHABLE',
  'DEADLINE',
  'UNAUTHENTICATED',
  'PERMISSION_DENIED',
  'WRONG_CLUSTER',
];

interface Marked {
  readonly batch: Batch;
  readonly mark: Mark;
}

/** Takes batches through their steps: find the position, write the mark, and send. */
export class BatchSender {
  /** Each batch puts one outcome here as soon as it has one. The term takes them out. */
  readonly outcomes: Outcome[] = [];
  /** Since when the cluster has accepted no request, on the scale of `performance.now()`. */
  cutOffSince: number = Number.POSITIVE_INFINITY;
  readonly #cluster: Cluster;
  readonly #lease: Lease;
  readonly #signal: AbortSignal;
  /** By name: those of this term, and those of older marks. */
  readonly #producers = new Map<string, NamedProducer>();
  readonly #pausedUntil = new Map<string, number>();
  /** A name needs the right on its first topic. So a denied topic tries a name of its own. */
  readonly #topicSuffixes = new Map<string, string>();
  /** Rises when a group has forgotten the name for new marks. Each term tries the same names. */
  #nameNumber = 1;

  constructor(cluster: Cluster, lease: Lease, signal: AbortSignal) {
    this.#cluster = cluster;
    this.#lease = lease;
    this.#signal = signal;
  }

  pausedTopics(): string[] {
    for (const [topic, until] of this.#pausedUntil)
      if (until <= performance.now()) this.#pausedUntil.delete(topic);
    return [...this.#pausedUntil.keys()];
  }

  /** If this rejects, the term must end. */
  async send(batches: readonly Batch[]): Promise<void> {
    const nameOf = ({ mark, topic }: Batch): string => mark?.producerName ?? this.#name(topic);
    const rounds: Promise<void>[] = [];
    for (const [topic, ofTopic] of batchesBy(batches, (batch) => batch.topic))
      for (const [name, ofName] of batchesBy(ofTopic, nameOf)) rounds.push(this.#round(topic, name, ofName));
    await Promise.all(rounds);
  }

  #name(topic: string): string {
    const producerName = this.#lease.producerName + (this.#topicSuffixes.get(topic) ?? '');
    return this.#nameNumber === 1 ? producerName : `${producerName}-${this.#nameNumber}`;
  }

  /** Without a mark, nothing is in doubt. So the batch can start again under another name. */
  #withoutPosition(batch: Batch, producerName: string, error: SeriatimError): Outcome {
    if (batch.mark !== null || error.code !== 'WRITER_UNKNOWN' || this.#nameNumber === NAMES_MAX)
      return unanswered(batch, error);
    if (producerName === this.#name(batch.topic)) this.#nameNumber++;
    return { batch, stored: [] };
  }

  async #round(topic: string, producerName: string, batches: readonly Batch[]): Promise<void> {
    const producer =
      this.#producers.get(producerName) ?? new NamedProducer(this.#cluster, producerName, this.#signal);
    this.#producers.set(producerName, producer);
    const marks: Marked[] = [];
    const unknown: Batch[] = [];
    for (const batch of batches) {
      const before = producer.takeRemembered(batch);
      if (before === undefined || batch.mark !== null) unknown.push(batch);
      else marks.push({ batch, mark: { producerName, before, rows: keysOf(batch.rows) } });
    }
    await Promise.all([
      this.#askAndSend(producer, topic, producerName, unknown),
      this.#markAndSend(producer, marks),
    ]);
  }

  async #askAndSend(
    producer: NamedProducer,
    topic: string,
    producerName: string,
    batches: readonly Batch[],
  ): Promise<void> {
    if (batches.length === 0) return;
    const positions = await this.#positions(producer, topic, batches);
    const isDenied = positions[0] instanceof SeriatimError && positions[0].code === 'PERMISSION_DENIED';
    if (isDenied && !this.#topicSuffixes.has(topic)) {
      this.#topicSuffixes.set(topic, `-${createHash('sha256').update(topic).digest('hex').slice(0, 12)}`);
      return this.send(batches);
    }
    const interrupted: Interrupted[] = [];
    const marks: Marked[] = [];
    for (const [index, position] of positions.entries()) {
      const batch = batches[index] as Batch;
      if (position instanceof SeriatimError)
        this.outcomes.push(this.#withoutPosition(batch, producerName, position));
      else if (batch.mark === null)
        marks.push({ batch, mark: { producerName, before: position, rows: keysOf(batch.rows) } });
      else interrupted.push({ batch, mark: batch.mark, now: position });
    }
    await Promise.all([this.#resolve(producer, topic, interrupted), this.#markAndSend(producer, marks)]);
  }

  async #resolve(producer: NamedProducer, topic: string, interrupted: readonly Interrupted[]): Promise<void> {
    const toProbe = interrupted.filter(needsProbe).map(({ batch }) => batch);
    const refusals = toProbe.length === 0 ? [] : producer.probe(topic, toProbe);
    const resolver = new MarkResolver(this.#cluster, this.#signal);
    const resolutions = interrupted.map(async (one) => {
      const index = toProbe.indexOf(one.batch);
      const outcome = await resolver
        .resolve(one, index < 0 ? undefined : (await refusals)[index])
        .catch((error) => unanswered(one.batch, toSeriatimError(error)));
      this.outcomes.push(outcome);
    });
    await Promise.all(resolutions);
  }

  async #markAndSend(producer: NamedProducer, marks: readonly Marked[]): Promise<void> {
    if (marks.length === 0) return;
    const marked = await this.#lease.mark(marks);
    const sends = marks.map(async ({ batch, mark }) => {
      const outcome = marked.has(keyOf(batch))
        ? await producer.send(batch, mark.before)
        : { batch, stored: [] };
      if (outcome.stored.length > 0) this.cutOffSince = Number.POSITIVE_INFINITY;
      this.outcomes.push(outcome);
    });
    await Promise.all(sends);
  }

  async #positions(
    producer: NamedProducer,
    topic: string,
    batches: readonly Batch[],
  ): Promise<(Position | SeriatimError)[]> {
    try {
      const positions = await producer.positions(topic, batches);
      this.cutOffSince = Number.POSITIVE_INFINITY;
      return positions;
    } catch (error) {
      if (!(error instanceof SeriatimError)) throw error;
      if (CUT_OFF.includes(error.code)) this.cutOffSince = Math.min(this.cutOffSince, performance.now());
      this.#pausedUntil.set(topic, performance.now() + TOPIC_PAUSE_MILLISECONDS);
      return batches.map(() => error);
    }
  }
}

function unanswered(batch: Batch, error: SeriatimError): Outcome {
  if (batch.mark !== null && error.code === 'WRITER_UNKNOWN') return forgotten(batch, batch.mark);
  return { batch, stored: [], failure: { type: 'unknown', error, rows: batch.rows.slice(0, 1) } };
}
