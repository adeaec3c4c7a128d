/**
 * Subscriptions behind the API, in memory: definitions that are ready at once, partitions
 * that answer what a test sets.
 */

import type { ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { byGroupName, causeOf, selects } from '../../src/contracts/causes.ts';
import type { Offset, TopicId } from '../../src/contracts/cluster.ts';
import type {
  ActionRecord,
  Actor,
  AdministrationCaller,
  GroupAction,
  GroupExplanation,
  ParkedFilter,
  ParkedGroupStatus,
  PartitionAdministration,
  PartitionLagStatus,
  StartPosition,
  SubscriptionChanges,
  SubscriptionId,
  SubscriptionSettings,
  SubscriptionView,
} from '../../src/contracts/subscription.ts';
import type { PartitionTraffic } from '../../src/contracts/traffic.ts';
import { definition, type FakeDefinitions } from '../partition/fake-definitions.ts';

/** Defines at once what it is asked for. */
export class FakeSubscriptionAdmin {
  readonly calls: unknown[] = [];
  readonly #definitions: FakeDefinitions;
  #next = 1;

  constructor(definitions: FakeDefinitions) {
    this.#definitions = definitions;
  }

  async create(topic: TopicId, name: string, settings: SubscriptionSettings): Promise<SubscriptionView> {
    const view = { ...definition(this.#next++, settings), topic, name };
    this.#definitions.set(view);
    return view;
  }
  async alter(subscription: SubscriptionId, settings: SubscriptionChanges, actor: Actor): Promise<void> {
    this.calls.push({ type: 'alter', subscription, settings, actor });
    this.#definitions.change(subscription, settings);
  }
  async reset(subscription: SubscriptionId, start: StartPosition, actor: Actor): Promise<SubscriptionView> {
    this.calls.push({ type: 'reset', subscription, start, actor });
    const view = this.#definitions.subscriptionById(subscription) ?? definition(subscription);
    this.#definitions.set({ ...view, start, generation: view.generation + 1 });
    return { ...view, start, generation: view.generation + 1 };
  }
  async delete(subscription: SubscriptionId): Promise<void> {
    this.#definitions.remove(subscription);
  }
  async pause(subscription: SubscriptionId, paused: boolean, actor: Actor): Promise<void> {
    this.calls.push({ type: 'pause', subscription, paused, actor });
    this.#definitions.change(subscription, { paused });
  }
  actions(): readonly ActionRecord[] {
    return [{ time: 50, action: 'create', group: '', sequence: 0, who: '', why: '' }];
  }
}

const notHere = (): Promise<never> => Promise.reject(new Error('not in this fake'));

/** One partition's administration; what it answers can be set. */
export class FakeAdministration implements PartitionAdministration {
  readonly filteredActions = notHere;
  /** Refuses everything with this. */
  refusal: RefusalError | null = null;
  readonly acts: { readonly group: string; readonly action: GroupAction }[] = [];
  /** The partition that a moved group waits for. */
  earlier: number | null = null;
  /** Where a subscription begins that was reset. */
  start = 2;
  parkedGroups: ParkedGroupStatus[] = [];
  /** Resolved between a page's beginning and its end: left out of it, as a partition does. */
  readonly resolvedMeanwhile = new Set<string>();
  lagStatus: PartitionLagStatus = {
    unsettled: 7,
    floor: 3,
    highWatermark: 10,
    groupsBehind: 1,
    groupsParked: 0,
    groupsHeld: 2,
    consumerNames: [],
    consumers: 1,
    oldestUnsettledMs: 900,
    lost: 0,
    top: [],
  };
  received: PartitionTraffic = { bytesPerSecond: 0, messagesPerSecond: 0, groups: [] };
  explanation: GroupExplanation = {
    routeEpoch: 1,
    state: 2,
    sinceMs: 5,
    settledSequence: 3,
    headSequence: 4,
    lastSequence: 9,
    failures: 0,
    consumer: 'c',
    tokenEpoch: 4,
    tokenCounter: 6,
    deliveredSequence: 7,
    untilMs: 99,
    headMessage: new Uint8Array(0),
    headReplaced: false,
    postponed: false,
    memory: { keptBy: 'timers', why: 'The group has a timer.' },
    why: '',
    next: 'Its holder settles what it has.',
  };

  async changePosition(): Promise<{ generation: number; floor: Offset }> {
    return this.#answer({ generation: 2, floor: this.start as Offset });
  }
  async preview() {
    return this.#answer({ fromOffset: 5, toOffset: 2, repeatedMessages: 3, skippedMessages: 1 });
  }
  async lag() {
    return this.#answer(this.lagStatus);
  }
  async explain() {
    return this.#answer(this.explanation);
  }
  async parked(_subscription: SubscriptionId, after: string | null) {
    const from = after === null ? 0 : this.parkedGroups.findIndex(({ group }) => group === after) + 1;
    const page = this.parkedGroups.slice(from, from + 1_000);
    return this.#answer(page.filter(({ group }) => !this.resolvedMeanwhile.has(group)));
  }
  async parkedByName(_subscription: SubscriptionId, filter: ParkedFilter, limit: number) {
    const page = this.parkedGroups
      .filter(({ group, reason }) => selects(filter, group, () => causeOf(reason, group).id))
      .sort(byGroupName)
      .slice(0, limit);
    return this.#answer(page.filter(({ group }) => !this.resolvedMeanwhile.has(group)));
  }
  async act(_subscription: SubscriptionId, group: string, action: GroupAction) {
    const answer = this.#answer({ settled: 1, waiting: 4 });
    this.acts.push({ group, action });
    return answer;
  }
  async waiting() {
    return this.#answer([]);
  }
  async recall(): Promise<string[]> {
    return this.#answer([]);
  }
  async actions() {
    return this.#answer([{ time: 60, action: 'pause', group: 'a', sequence: 2, who: 'me', why: 'because' }]);
  }
  async waitsFor() {
    return this.#answer(this.earlier);
  }
  async stays() {
    return [];
  }
  stayRanges = this.stays;
  async cancelStay() {
    return 0;
  }
  async discardStay() {
    return 0;
  }
  quickLag = this.lag;

  planRetrying = this.plan;

  async plan() {
    return { text: '', groups: [] };
  }

  async repair() {
    return [];
  }

  async offsetAt() {
    return 0;
  }

  async traffic() {
    return this.#answer(this.received);
  }
  seal = notHere;
  install = notHere;
  remainders = notHere;

  #answer<T>(value: T): T {
    if (this.refusal !== null) throw this.refusal;
    return value;
  }
}

/** Every partition's, made when it is first asked for. */
export class FakeAdministrationCaller implements AdministrationCaller {
  readonly #partitions = new Map<ShardId, FakeAdministration>();

  at(shard: ShardId): FakeAdministration {
    const found = this.#partitions.get(shard) ?? new FakeAdministration();
    this.#partitions.set(shard, found);
    return found;
  }
  leader(): undefined {
    return undefined;
  }
}

/** As a partition that is led elsewhere refuses. */
export const NO_LEADER: RefusalError = new RefusalError('NO_LEADER', 'shard 11 has no leader');

/** How requests in tests name a subscription, and say who asks. */
export const PLACE = { topic: 'orders', name: 's1' };
export const ACTOR = { who: 'me', why: 'because' };
/** The settings of a request that chooses none. */
export const NO_SETTINGS = {
  start: 0,
  startOffset: 0,
  startTimeMs: 0,
  maxDeliveries: 0,
  poisonPolicy: 0,
  deadLetterTopic: '',
  leaseMs: 0,
  retainUnread: false,
  backoffMs: 0,
  backoffMaxMs: 0,
};
