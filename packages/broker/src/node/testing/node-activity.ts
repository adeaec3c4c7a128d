import { GROUP_STATE_DELAYED, idWindowOf } from '@seriatim/protocol';
import type { UnsentToGroup } from '../../contracts/steps.ts';
import type { SubscriptionId } from '../../contracts/subscription.ts';
import type { TopicRecord } from '../../meta/model.ts';
import type { SubscriptionDispatcher } from '../../partition/leader/dispatch/subscription-dispatcher.ts';
import type { Leader } from '../../partition/leader/leader.ts';
import type { OpenPartition } from '../../partition/open-partition.ts';
import { ReplicaDispatch } from '../../partition/replica-dispatch.ts';
import type { OpenNode } from '../wiring.ts';
import { nextRetries } from './next-retries.ts';
import { groupName, type StoppedGroups, waitingGroup } from './waiting-group.ts';

const NEVER = Number.POSITIVE_INFINITY;
/** An id ends within this many windows after its message is settled. */
const ID_WINDOWS = 3;

/** A partition with a confirmed leader. */
interface Led {
  readonly topic: TopicRecord;
  readonly partition: OpenPartition;
  readonly leader: Leader;
}

/** Something that the node or a worker has not finished. */
export interface OpenWork {
  /** A sentence for people. */
  readonly text: string;
  /** True for a send that its target refuses. */
  readonly isRefused?: boolean;
}

/** Looks into the only node of a cluster: what is unfinished now, and what becomes due next. */
export class NodeActivity {
  readonly #node: OpenNode;

  constructor(node: OpenNode) {
    this.#node = node;
  }

  get leaders(): Leader[] {
    return this.#led().map(({ leader }) => leader);
  }

  /** Changes with each message that is stored or delivered. */
  get messages(): number {
    const stored = this.#led().reduce((sum, { partition }) => sum + partition.highWatermark, 0);
    return stored + this.#node.api.consumed.delivered;
  }

  /** Counts the workers of each subscription that has any, also if they miss partitions. */
  workers(): Map<SubscriptionId, number> {
    const { state, workers } = this.#node;
    const counts = new Map<SubscriptionId, number>();
    // A Work stream counts before its consumer is attached.
    for (const open of workers.opened()) {
      const topic = state.topic(open.topic);
      const id = topic && state.subscription(topic.id, open.subscription)?.id;
      if (id !== undefined) counts.set(id, (counts.get(id) ?? 0) + 1);
    }
    for (const { consumers, settings } of this.#dispatchers()) {
      const { id } = settings();
      if (consumers.length > (counts.get(id) ?? 0)) counts.set(id, consumers.length);
    }
    return counts;
  }

  /** Something that must end before the node is at rest, if there is anything. */
  async openWork(): Promise<OpenWork | undefined> {
    const before = this.#entries();
    // The search leaves out the groups that this send stops, also if it ends meanwhile.
    const refusedBefore = this.#refusedSend();
    const text = this.#openNow() ?? (await this.#waitingGroup()) ?? this.#openNow();
    if (text !== undefined) return { text };
    // During the search, a message can have arrived in a partition that was searched already.
    if (this.#entries() !== before) return { text: 'messages still arrive' };
    const refused = refusedBefore ?? this.#refusedSend();
    if (refused === undefined) return undefined;
    return { text: `group "${refused.group}" refuses a step's send with ${refused.code}`, isRefused: true };
  }

  /** True while groups can't end, because consumers from before a restart may still resume. */
  get awaitsConsumers(): boolean {
    return this.#dispatchers().some(({ recovery }) => recovery.open);
  }

  /** The wall time at which the clock must stop for a timer, or for retries that a worker would get. */
  nextDelivery(): number {
    return Math.min(this.#nextTimer(), Math.ceil(nextRetries(this.#served())));
  }

  /**
   * The wall time of the next review of ids. A late review takes the delay for an outage, and
   * prolongs the ids. `activeAt`: when the last message was stored or delivered. Long after that,
   * only the ids of unsettled messages are left, and each review prolongs those anyway.
   */
  nextIdReview(activeAt: number): number {
    const times = this.#led().map(({ leader, topic }) => {
      const time = leader.nextIdReview;
      return time <= activeAt + ID_WINDOWS * idWindowOf(topic) ? time : NEVER;
    });
    return Math.min(...times);
  }

  /** What shows without a read. */
  #openNow(): string | undefined {
    const { clock, host, state } = this.#node;
    const led = this.#led();
    if (led.length < state.placedTopics().reduce((sum, { partitions }) => sum + partitions.length, 0))
      return 'a partition has no leader yet';
    for (const dispatcher of this.#dispatchers()) {
      for (const { group, waiting } of dispatcher.groups.leases.values()) {
        if (waiting || group.inFlightMessages === 0) continue;
        return `a worker has not finished ${groupName(dispatcher, dispatcher.state.nameOf(group.key))}`;
      }
      if (dispatcher.owesAnswers)
        return `results of subscription ${dispatcher.settings().name} are not stored`;
    }
    for (const id of this.workers().keys()) {
      const subscription = state.subscriptionById(id);
      const own = led.filter(({ topic }) => topic.id === subscription?.topic);
      if (own.some(({ leader }) => leader.subscriptions.dispatcher(id) === undefined))
        return `subscription ${subscription?.name} has not started in all partitions`;
    }
    const retries = this.#served().map(({ groups }) => groups.delays.nextTime);
    if (Math.min(this.#nextTimer(), ...retries) <= clock.wallTime()) return 'a timer or a retry is due';
    const send = led.flatMap(({ leader }) => leader.outboxes.openTargets()).find(({ code }) => code === '');
    if (send !== undefined) return `a step's send to group "${send.group}" is not stored`;
    const isWriting = [...host.shards()]
      .map((one) => one.status())
      .some(({ applied, last }) => applied < last);
    return isWriting ? 'the node still writes' : undefined;
  }

  async #waitingGroup(): Promise<string | undefined> {
    const group = await waitingGroup(this.#served(), [GROUP_STATE_DELAYED], (one) => this.#stoppedIn(one));
    return group && `no worker has taken ${group}`;
  }

  #refusedSend(): Pick<UnsentToGroup, 'code' | 'group'> | undefined {
    const [target] = this.leaders.flatMap(({ outboxes }) => outboxes.openTargets());
    return target && { code: target.code, group: target.group };
  }

  #stoppedIn(dispatcher: SubscriptionDispatcher): StoppedGroups {
    const { id } = dispatcher.settings();
    const outboxes = this.leaders.find((one) => one.subscriptions.dispatcher(id) === dispatcher)?.outboxes;
    if (outboxes === undefined || outboxes.unsent(id) === 0) return [];
    return outboxes.isBlocked(id) ? 'all' : outboxes.stuckGroups(id);
  }

  #nextTimer(): number {
    const firing = this.#led().filter(({ topic }) => !topic.holdTimers);
    return Math.min(
      ...firing.map(({ partition: { state } }) =>
        Math.min(state.timers.firstDue, state.sleep.lasting.first('firstDue')),
      ),
    );
  }

  /** Changes with each entry of any log. */
  #entries(): number {
    return [...this.#node.host.shards()].reduce((sum, shard) => sum + shard.status().last, 0);
  }

  #led(): Led[] {
    const { partitions, state } = this.#node;
    return state.placedTopics().flatMap((topic) =>
      topic.partitions.flatMap(({ shard }) => {
        const partition = partitions.get(shard);
        const leader = partition?.dispatch instanceof ReplicaDispatch ? partition.dispatch.leader : null;
        return partition === undefined || leader === null ? [] : { topic, partition, leader };
      }),
    );
  }

  #dispatchers(): SubscriptionDispatcher[] {
    const { state } = this.#node;
    return this.#led().flatMap(({ leader, topic }) =>
      state.subscriptions(topic.id).flatMap(({ id }) => leader.subscriptions.dispatcher(id) ?? []),
    );
  }

  #served(): SubscriptionDispatcher[] {
    const workers = this.workers();
    return this.#dispatchers().filter(({ settings }) => workers.has(settings().id));
  }
}
