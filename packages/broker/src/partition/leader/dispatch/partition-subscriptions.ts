import { RefusalError } from '@seriatim/protocol';
import type { Attachment, ConsumerIdentity, ConsumerSink, ResumedLease } from '../../../contracts/consume.ts';
import type { SubscriptionId, SubscriptionView } from '../../../contracts/subscription.ts';
import { type GroupNumber, keyOfGroup } from '../../state/group-key.ts';
import { encodePosition } from '../../state/subscription-command.ts';
import { hasWork } from '../../state/subscription-state.ts';
import type { Outboxes } from '../steps/outboxes.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import type { ConsumerAttachment } from './consumer-attachment.ts';
import type { SubscriptionsContext } from './dispatch-context.ts';
import { HandOverPreparation } from './hand-over-preparation.ts';
import { SubscriptionDispatcher } from './subscription-dispatcher.ts';

export interface PartitionSubscriptionsOptions
  extends SubscriptionsContext,
    Pick<LeaderContext, 'definitions' | 'memory' | 'onLateHandOver' | 'settings'> {
  readonly outboxes: Outboxes;
}

/**
 * Serves the subscriptions of a partition during one term. Each subscription has one
 * dispatcher, which needs the subscription's replicated progress and its definition. Consumers can
 * attach when the progress and the definition have the same generation.
 */
export class PartitionSubscriptions {
  readonly #options: PartitionSubscriptionsOptions;
  readonly #dispatchers = new Map<SubscriptionId, SubscriptionDispatcher>();
  readonly #handOver: HandOverPreparation;
  /** The last counter of a lease token. */
  #counter = 0;

  constructor(options: PartitionSubscriptionsOptions) {
    this.#options = options;
    this.#handOver = new HandOverPreparation(options.term, this.#dispatchers);
    options.term.onEnd(() => this.#endAll());
  }

  /** Call it when the term is confirmed. */
  start(): void {
    const { outboxes, state, term } = this.#options;
    term.listen({
      advanced: () => this.#wakeAll(),
      forwarded: () => this.wakeSteps(),
      repositioned: (id) => this.#repositioned(id as SubscriptionId),
      forgotten: (groups) => this.#forgotten(groups),
      lettersRestored: (group) => this.#lettersRestored(group),
    });
    outboxes.ticked.add(() => this.wakeSteps());
    outboxes.stuckChanged.add((id, key) => this.#dispatchers.get(id as SubscriptionId)?.stuckChanged(key));
    for (const { id } of state.subscriptions.all()) this.#open(id);
  }

  /** The dispatchers that are open. Empty after the end of the term. */
  get dispatchers(): ReadonlyMap<SubscriptionId, SubscriptionDispatcher> {
    return this.#dispatchers;
  }

  /** See PartitionDispatch.attach. */
  async attach(
    identity: ConsumerIdentity,
    sink: ConsumerSink,
    resumed: readonly ResumedLease[] | null,
    replaced: (reason: RefusalError) => void,
    isPartial = false,
  ): Promise<Attachment> {
    await this.#options.term.confirm();
    const view = this.#options.definitions.subscriptionById(identity.subscription);
    if (view === undefined || view.topic !== this.#options.topic) throw unknown(identity.subscription);
    const dispatcher = view.ready ? this.dispatcher(identity.subscription) : undefined;
    if (dispatcher === undefined || dispatcher.applied.generation !== view.generation) {
      throw new RefusalError(
        'SUBSCRIPTION_NOT_READY',
        `subscription ${view.name} is being changed; try again`,
      );
    }
    return dispatcher.attach(identity, sink, resumed, replaced, isPartial);
  }

  /** True if this node knows the subscription's definition. */
  isDefined(id: SubscriptionId): boolean {
    return this.#options.definitions.subscriptionById(id) !== undefined;
  }

  /**
   * Returns the dispatcher of a subscription, and creates it if necessary. Returns undefined if
   * this replica does not lead, or does not know the subscription's progress or definition.
   */
  dispatcher(id: SubscriptionId): SubscriptionDispatcher | undefined {
    return this.#dispatchers.get(id) ?? this.#open(id);
  }

  /** Like {@link dispatcher}, but refuses instead of returning undefined. */
  requireDispatcher(id: SubscriptionId): SubscriptionDispatcher {
    const dispatcher = this.dispatcher(id);
    if (dispatcher !== undefined) return dispatcher;
    const { definitions, state } = this.#options;
    if (state.subscriptions.get(id) === undefined || definitions.wasDeleted(id)) throw unknown(id);
    // This node's replica of the meta shard lags behind the partition, or the term has just ended.
    throw new RefusalError('NOT_READY', `subscription ${id} is not known on this node yet; try again`);
  }

  /** See StateMachine.prepareTransfer. It also covers the dispatchers that open meanwhile. */
  prepareHandOver(ready: () => void): () => void {
    this.#handOver.begin(ready);
    return () => this.#handOver.end();
  }

  /**
   * True while a subscription uses the message group with this number. A new leader returns true
   * for every group until the consumers have resumed their leases, because it cannot know yet.
   */
  uses(group: GroupNumber): boolean {
    const key = keyOfGroup(group);
    for (const { id } of this.#options.state.subscriptions.all()) {
      const dispatcher = this.#dispatchers.get(id);
      if (dispatcher === undefined || dispatcher.recovery.open) return true;
      if (this.#options.outboxes.hasUnsent(id, group)) return true;
      const { applied, groups, progress } = dispatcher;
      const row = progress.rows.find(key);
      const isKnown = groups.active.has(key) || groups.delays.get(key) !== undefined;
      if (progress.effects.stateOf(key) !== undefined) return true;
      if (isKnown || (row >= 0 && hasWork(progress.rows, row, applied.floor))) return true;
    }
    return false;
  }

  /** New groups can get the numbers of groups that have ended. */
  #forgotten(numbers: readonly GroupNumber[]): void {
    for (const { progress, earlier } of this.#dispatchers.values()) {
      for (const group of numbers) {
        progress.forget(keyOfGroup(group));
        earlier.forget(keyOfGroup(group));
      }
    }
  }

  /** See StateListener.lettersRestored. */
  #lettersRestored(group: GroupNumber): void {
    for (const { applied, progress } of this.#dispatchers.values()) {
      progress.rows.restoreDeadLetters(keyOfGroup(group), applied.rows.deadLettersOf(keyOfGroup(group)));
    }
  }

  #wakeAll(): void {
    for (const dispatcher of this.#dispatchers.values()) dispatcher.wake();
  }

  /** Call it when an outbox or the disk might have space again. */
  wakeSteps(): void {
    for (const dispatcher of this.#dispatchers.values()) if (dispatcher.settings().steps) dispatcher.wake();
  }

  /** Replaces or ends the dispatcher after a command created, reset or deleted a subscription. */
  #repositioned(id: SubscriptionId): void {
    const dispatcher = this.#dispatchers.get(id);
    if (dispatcher === undefined) {
      this.#open(id);
      return;
    }
    for (const lease of dispatcher.groups.leases.values()) {
      dispatcher.groups.tellLost(lease, 'GENERATION_CHANGED');
      // The holder stays attached in the new generation, but has no leases there.
      dispatcher.groups.releaseLease(lease.group);
    }
    const consumers = dispatcher.end();
    // Consumers that are not active yet are told to attach again. So are consumers with steps:
    // their last effects are void, and must not be confirmed.
    const active = consumers.filter(({ phase }) => phase === 'active' && !dispatcher.settings().steps);
    for (const consumer of active) consumer.answered(consumer.lastNumber, consumer.handledCount);
    this.#dismiss(consumers.filter((consumer) => !active.includes(consumer)));
    this.#dispatchers.delete(id);
    const next = this.#open(id);
    if (next === undefined) this.#dismiss(active);
    else next.adopt(active);
  }

  /** Call it when the definition of one of this topic's subscriptions has changed. */
  definitionsChanged(): void {
    for (const { id } of this.#options.state.subscriptions.all()) this.dispatcher(id)?.wake();
  }

  /** Drops the progress of deleted subscriptions, which a late creation step can leave here. */
  dropDeleted(): void {
    const { state, definitions, term, clock } = this.#options;
    const none = { operation: 0, floor: 0, done: 0 };
    for (const { id: subscription, generation } of state.subscriptions.all()) {
      if (!definitions.wasDeleted(subscription)) continue;
      const drop = { type: 'drop', time: clock.wallTime(), subscription, generation, ...none } as const;
      term.propose(encodePosition(drop));
    }
  }

  #open(id: SubscriptionId): SubscriptionDispatcher | undefined {
    const { state, definitions, outboxes, term } = this.#options;
    const applied = state.subscriptions.get(id);
    const view = definitions.subscriptionById(id);
    if (!term.isConfirmed || applied === undefined || view === undefined) return undefined;
    let known: SubscriptionView = view;
    const dispatcher = new SubscriptionDispatcher({
      ...this.#options,
      term: term.portion(),
      applied,
      tokenEpoch: state.subscriptions.tokenEpoch,
      nextCounter: () => ++this.#counter,
      settings: () => {
        known = definitions.subscriptionById(id) ?? known;
        return known;
      },
      delivers: () => {
        if (this.#handOver.phase !== 'serving') return false;
        const now = definitions.subscriptionById(id);
        if (view.steps && outboxes.isBlocked(id)) return false;
        return now?.ready === true && !now.paused && now.generation === applied.generation;
      },
      isStuck: (key) => outboxes.isStuck(id, key),
      behindMax: () => this.#behindMax(),
      unsent: () => outboxes.unsent(id),
      isSealed: () => this.#handOver.phase === 'sealed',
      reviewHandOver: () => this.#handOver.review(),
    });
    this.#dispatchers.set(id, dispatcher);
    return dispatcher;
  }

  /** A group that the scan wakes has no route, so the check of `groupsMax` does not count it. */
  #behindMax(): number {
    const { limits, memory, partitionCount, settings } = this.#options;
    if (memory === undefined || memory.isTight()) return limits.behindToWakeMax;
    return Math.max(limits.behindToWakeMax, settings().groupsMax / Math.max(1, partitionCount()));
  }

  #endAll(): void {
    const dispatchers = [...this.#dispatchers.values()];
    this.#dispatchers.clear();
    const isSealed = this.#handOver.phase === 'sealed';
    const isLate = dispatchers.some(({ owesAnswers }) => owesAnswers);
    if (isSealed && isLate) this.#options.onLateHandOver?.();
    for (const dispatcher of dispatchers) this.#dismiss(dispatcher.end(), isSealed);
  }

  /** Ends the attachments of consumers that this replica does not serve any more. */
  #dismiss(consumers: readonly ConsumerAttachment[], isSealed = false): void {
    for (const consumer of consumers) {
      const { phase, sink } = consumer;
      const event = {
        type: 'leadership-ended',
        ...(isSealed && !consumer.owesAnswers && { isHandedOver: true }),
      } as const;
      if (phase !== 'attaching') this.#options.clock.soon(() => sink.event(event));
      consumer.close();
    }
  }
}

/** Refuses a call for a subscription that is not in this partition. */
export function unknown(id: number): RefusalError {
  return new RefusalError('UNKNOWN_SUBSCRIPTION', `subscription ${id} is not known in this partition`);
}
