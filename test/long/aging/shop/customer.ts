import { equal } from 'node:assert/strict';
import type { Cluster } from '@seriatim/client';
import type { Crossings } from '../counters/crossings.ts';
import type { Activities } from './activities.ts';
import { CHECKOUT, ORDERS } from './checkout.ts';

const FOLLOW_MILLISECONDS_MAX = 30_000;

/** A group that lives for the whole run, and meets a new producer and follower at each visit. */
export class Customer {
  readonly #group: string;
  readonly #agedSequence: number;
  readonly #activities: Activities;
  readonly #crossings: Crossings;
  #visits = 0;

  constructor(group: string, agedSequence: number, activities: Activities, crossings: Crossings) {
    this.#group = group;
    this.#agedSequence = agedSequence;
    this.#activities = activities;
    this.#crossings = crossings;
  }

  /** Makes one call. Its reply, a follower and the state must all show exactly one more step. */
  async visit(cluster: Cluster): Promise<void> {
    const group = this.#group;
    const visit = ++this.#visits;
    const producer = cluster.producer();
    producer.events.on('identity', ({ producerId }) => this.#crossings.see('producer id', producerId));
    const [sequence, reply] = await Promise.all([
      this.#activities.retry('follow', () => this.#nextSequence(cluster, this.#agedSequence + visit - 1)),
      this.#activities.retry('call', () =>
        producer.call(ORDERS, CHECKOUT, { group, value: '' }, { id: visit }),
      ),
    ]);
    producer.abort();
    equal(Number(`${reply}`), visit);
    equal(sequence, this.#agedSequence + visit);
    equal(await this.#steps(cluster), visit);
    this.#crossings.see('sequence', sequence);
  }

  async #steps({ admin }: Cluster): Promise<number> {
    const state = await this.#activities.retry('state', () =>
      admin.subscriptions.state(ORDERS, CHECKOUT, this.#group),
    );
    return Number(`${state ?? 0}`);
  }

  async #nextSequence(cluster: Cluster, after: number): Promise<number> {
    const signal = AbortSignal.timeout(FOLLOW_MILLISECONDS_MAX);
    for await (const { sequence } of cluster
      .reader()
      .read({ topic: ORDERS, group: this.#group, after, signal }))
      return sequence;
    throw new Error(`the read of ${this.#group} has ended by itself`);
  }
}
