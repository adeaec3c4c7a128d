import { ensureFirstSubscription } from '../admin/declarations.ts';
import { RequestSender } from '../connection/request-sender.ts';
import { SeriatimError } from '../contracts/error.ts';
import type { CheckedDefinition } from './definition.ts';
import type { EntityCluster } from './entity-cluster.ts';
import { ENTITY_SUBSCRIPTION } from './envelope.ts';

/** Where a step sends to. */
export interface Target {
  readonly type: 'entity' | 'topic';
  readonly name: string;
}

const keyOf = ({ type, name }: Target): string => `${type} ${name}`;

/** Creates what a worker needs in the cluster. */
export class EntitySetup {
  readonly #cluster: EntityCluster;
  readonly #definition: CheckedDefinition;
  /** The keys of the targets that `emitsTo` had at the last look. */
  readonly #targets = new Set<string>();
  readonly #adding = new Map<string, Promise<void>>();

  constructor(cluster: EntityCluster, definition: CheckedDefinition) {
    this.#cluster = cluster;
    this.#definition = definition;
  }

  async ensureEntity(): Promise<void> {
    const { name, emitsTo, idWindowMs, retryForMilliseconds } = this.#definition;
    await this.#cluster.admin.topics.ensure({ name, idWindow: `${idWindowMs}ms` });
    for (const topic of emitsTo) await this.#cluster.admin.topics.ensure({ name: topic });
    await this.#ensureSubscription([name, ...emitsTo], { retryFor: retryForMilliseconds });
    this.#targets.add(keyOf({ type: 'entity', name }));
    for (const topic of emitsTo) this.#targets.add(keyOf({ type: 'topic', name: topic }));
  }

  /** Lets steps emit to these targets. A retry looks again, because an operator can remove one. */
  ensureTargets(targets: readonly Target[], isRetry: boolean): Promise<unknown> | undefined {
    const missing = isRetry ? targets : targets.filter((target) => !this.#targets.has(keyOf(target)));
    return missing.length === 0 ? undefined : Promise.all(missing.map((target) => this.#addOnce(target)));
  }

  #addOnce(target: Target): Promise<void> {
    const key = keyOf(target);
    const adding = this.#adding.get(key) ?? this.#add(target).finally(() => this.#adding.delete(key));
    this.#adding.set(key, adding);
    return adding;
  }

  async #add(target: Target): Promise<void> {
    await this.#require(target);
    await this.#ensureSubscription([target.name], {});
    this.#targets.add(keyOf(target));
  }

  /** Nobody would ever handle a send to a misspelt name. */
  async #require({ type, name }: Target): Promise<void> {
    const subscriptions = await this.#cluster.admin.subscriptions.list(name).catch((error: unknown) => {
      if (error instanceof SeriatimError && error.code === 'UNKNOWN_TOPIC') return null;
      throw error;
    });
    if (type === 'topic' && subscriptions === null) {
      const message = `there is no topic "${name}" to emit to; create it, or name it in the entity's emitsTo`;
      throw new SeriatimError('UNKNOWN_TOPIC', message);
    }
    if (type === 'entity' && !subscriptions?.some((one) => one.name === ENTITY_SUBSCRIPTION)) {
      const message = `there is no entity "${name}" to send to; a worker creates it with serve()`;
      throw new SeriatimError('UNKNOWN_SUBSCRIPTION', message);
    }
  }

  async #ensureSubscription(
    emitsTo: readonly string[],
    retries: { readonly retryFor?: number },
  ): Promise<void> {
    const place = { topic: this.#definition.name, name: ENTITY_SUBSCRIPTION };
    const settings = { steps: true, timersInOrder: true, emitsTo, ...retries };
    try {
      await ensureFirstSubscription(new RequestSender(this.#cluster), { ...place, ...settings });
    } catch (cause) {
      if (!(cause instanceof SeriatimError) || cause.code !== 'UNKNOWN_SUBSCRIPTION') throw cause;
      throw new SeriatimError(cause.code, choiceAfterDeletion(place.topic), { cause });
    }
  }
}

function choiceAfterDeletion(entity: string): string {
  const create = `npx seriatim subscription create ${entity} ${ENTITY_SUBSCRIPTION} --steps --from`;
  return [
    `the entity "${entity}" has no subscription, and an earlier one with steps was deleted with its states. Choose how to go on, and then serve it again:`,
    `- Skip the stored messages, so that each key begins without a state: ${create} latest`,
    `- Run all stored messages again, which also repeats their sends and emits: ${create} earliest`,
  ].join('\n');
}
