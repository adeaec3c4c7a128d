import type { Attachment, PartitionDispatch, SubscriptionStanding } from '../contracts/consume.ts';
import type { SubscriptionFigures } from '../contracts/repair.ts';
import type { OutboxFigures } from '../contracts/steps.ts';
import type { SubscriptionId } from '../contracts/subscription.ts';
import { Listeners } from '../runtime/listeners.ts';
import type { SubscriptionDispatcher } from './leader/dispatch/subscription-dispatcher.ts';
import type { Leader } from './leader/leader.ts';
import type { AcrossTerms } from './leader/term/across-terms.ts';
import { forCaller, notLeading, unlessRefused } from './leader/term/refusals.ts';

/** What consumers' streams see of a replica. They stay open across its terms. */
export class ReplicaDispatch implements PartitionDispatch {
  readonly #counters: Pick<AcrossTerms, 'recordsRead'>;
  readonly #listeners = new Listeners<[leads: boolean]>();
  /** Null unless its term is confirmed. */
  #leader: Leader | null = null;

  constructor(counters: Pick<AcrossTerms, 'recordsRead'>) {
    this.#counters = counters;
  }

  /** Passes the calls to a new leader, from its confirmation to the end of its term. */
  follow(leader: Leader): void {
    leader.term.onConfirmed(() => {
      leader.term.onEnd(() => this.#change(null));
      this.#change(leader);
    });
  }

  get leads(): boolean {
    return this.#leader !== null;
  }

  get recordsRead(): number {
    return this.#counters.recordsRead;
  }

  attach(...values: Parameters<PartitionDispatch['attach']>): Promise<Attachment> {
    return forCaller(this.#leader?.subscriptions.attach(...values) ?? Promise.reject(notLeading()));
  }

  standings(): Iterable<SubscriptionStanding> {
    return this.#leader?.reports.standings() ?? [];
  }

  survey(): Promise<void> | null {
    return this.#leader?.reports.surveys.renew() ?? null;
  }

  async figures(until = 0): Promise<readonly SubscriptionFigures[]> {
    const leader = this.#leader;
    return leader === null ? [] : unlessRefused(() => forCaller(leader.reports.figures(until)), []);
  }

  outboxFigures(): readonly OutboxFigures[] {
    return this.#leader?.outboxes.outboxFigures() ?? [];
  }

  onDispatchChange(listener: (leads: boolean) => void): () => void {
    return this.#listeners.add(listener);
  }

  /** For a test node. Null unless its term is confirmed. */
  get leader(): Leader | null {
    return this.#leader;
  }

  /** For the test broker and tests. See PartitionSubscriptions.dispatcher. */
  dispatcher(id: SubscriptionId): SubscriptionDispatcher | undefined {
    return this.#leader?.subscriptions.dispatcher(id);
  }

  #change(leader: Leader | null): void {
    this.#leader = leader;
    this.#listeners.notify(this.leads);
  }
}
