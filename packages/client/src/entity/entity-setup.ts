import { SeriatimError } from '../contracts/error.ts';
import type { CheckedDefinition } from './definition.ts';
import type { EntityCluster } from './entity-cluster.ts';
import { ENTITY_SUBSCRIPTION } from './envelope.ts';

/**
 * For a cluster without `retryFor`. The pauses add up to less than an hour, so `ensure` turns
 * `retryFor` on after the upgrade.
 */
const DELIVERIES_WITHOUT_RETRY_FOR = 100;
/** The settings of an entity are lower bounds, so a higher one is worth no warning. */
const QUIET = { onHint: (): void => {} };

/** Creates what a worker needs in the cluster. */
export class EntitySetup {
  readonly #admin: EntityCluster['admin'];
  readonly #definition: CheckedDefinition;
  /** The topics that `emitsTo` had at the last look. */
  readonly #targets = new Set<string>();
  readonly #adding = new Map<string, Promise<void>>();

  constructor(admin: EntityCluster['admin'], definition: CheckedDefinition) {
    this.#admin = admin;
    this.#definition = definition;
  }

  async ensureEntity(): Promise<void> {
    const { name, idWindowMs, retryForMilliseconds } = this.#definition;
    await this.#admin.topics.ensure({ name, idWindowMs }, QUIET);
    try {
      await this.#ensureSubscription(name, { retryForMilliseconds });
    } catch (error) {
      if (!(error instanceof SeriatimError) || error.code !== 'UNSUPPORTED') throw error;
      await this.#ensureSubscription(name, { maxDeliveries: DELIVERIES_WITHOUT_RETRY_FOR });
    }
  }

  /** Lets steps emit to these topics. A retry looks again, because an operator can remove one. */
  ensureTargets(topics: readonly string[], isRetry: boolean): Promise<unknown> | undefined {
    const missing = isRetry ? topics : topics.filter((topic) => !this.#targets.has(topic));
    return missing.length === 0 ? undefined : Promise.all(missing.map((topic) => this.#add(topic)));
  }

  #add(topic: string): Promise<void> {
    const adding =
      this.#adding.get(topic) ??
      this.#admin.topics
        .ensure({ name: topic }, QUIET)
        .then(() => this.#ensureSubscription(topic, {}))
        .finally(() => this.#adding.delete(topic));
    this.#adding.set(topic, adding);
    return adding;
  }

  async #ensureSubscription(
    target: string,
    retries: { readonly retryForMilliseconds?: number; readonly maxDeliveries?: number },
  ): Promise<void> {
    const place = { topic: this.#definition.name, name: ENTITY_SUBSCRIPTION };
    const settings = { steps: true, timersInOrder: true, emitsTo: [target], ...retries };
    await this.#admin.subscriptions.ensure({ ...place, ...settings }, QUIET);
    this.#targets.add(target);
  }
}
