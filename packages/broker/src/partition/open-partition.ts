/** Wires a partition's replica: state, leader, reader, retention, around one shard. */

import type { Clock, Leadership, Shard, ShardId, StateMachine } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type {
  AppendAnswer,
  AppendBatch,
  Offset,
  OldRoute,
  TopicId,
  WriterOpening,
  WriterPosition,
} from '../contracts/cluster.ts';
import type { PartitionDispatch } from '../contracts/consume.ts';
import type {
  GroupStatus,
  Partition,
  RecordRange,
  RetentionChange,
  RetentionPreview,
  StayStatus,
} from '../contracts/partition.ts';
import type { FoundGroups, GroupPage } from '../contracts/sleep.ts';
import type { SubscriptionId } from '../contracts/subscription.ts';
import type { TimerFigures } from '../contracts/timers.ts';
import { PartitionLeader } from './leader/append/partition-leader.ts';
import { WriterOpener } from './leader/append/writer-opener.ts';
import { defaultSubscriptionLimits, type SubscriptionLimits } from './leader/dispatch/limits.ts';
import { PartitionSubscriptions } from './leader/dispatch/partition-subscriptions.ts';
import { GroupExpiry } from './leader/expiry/group-expiry.ts';
import { GroupAdministration } from './leader/operator/group-administration.ts';
import { SubscriptionMeter } from './leader/operator/subscription-meter.ts';
import { RetentionCheck } from './leader/retention/retention-check.ts';
import { StateCarrier } from './leader/retention/state-carrier.ts';
import { RouteRemover } from './leader/routes/route-remover.ts';
import { UnusedRoutes } from './leader/routes/unused-routes.ts';
import { GroupSleep } from './leader/sleep/group-sleep.ts';
import { IdleGroups } from './leader/sleep/idle-groups.ts';
import { Outboxes } from './leader/steps/outboxes.ts';
import { StepCleaner } from './leader/steps/step-cleaner.ts';
import { StepEntries } from './leader/steps/step-entries.ts';
import { notLeading } from './leader/term/proposed.ts';
import { TimerAdministration } from './leader/timers/timer-administration.ts';
import { TimerFiring } from './leader/timers/timer-firing.ts';
import { LogReader } from './read/log-reader.ts';
import { readRange } from './read/range-reader.ts';
import type { RecordSource } from './read/record-source.ts';
import { WatermarkWaiters } from './read/watermark-waiters.ts';
import { findGroups, listGroups } from './sleep/group-directory.ts';
import { SleepingGroups } from './sleep/sleeping-groups.ts';
import type { PartitionConfig } from './state/config.ts';
import { stayOf } from './state/group-move.ts';
import type { NodeServices, PartitionContext } from './state/partition-context.ts';
import { PartitionState } from './state/partition-state.ts';
import type { SleepRecord } from './state/sleep-command.ts';

/** What a partition's replica is made of. */
export interface PartitionOptions extends NodeServices {
  readonly shard: ShardId;
  readonly source: RecordSource;
  /** Opens the shard around the state machine: `spec => host.open(...)`. */
  readonly openShard: (stateMachine: StateMachine) => Promise<Shard>;
  readonly subscriptionLimits?: SubscriptionLimits;
}

/** An open partition. The node that opened it closes it. */
export interface OpenPartition extends Partition {
  readonly state: PartitionState;
  readonly leader: Leadership | null;
  /** Call it when the definition of a subscription of this topic changed. */
  definitionsChanged(): void;
  /** Answers waiting appends and wakes waiting readers. Call it before you close the shard. */
  close(): void;
}

/** Opens a replica; resolves when its shard is open. Rejects with what `openShard` rejects with. */
export async function openPartition(options: PartitionOptions): Promise<OpenPartition> {
  const partition = new LocalPartition(options);
  await partition.open(options.openShard);
  return partition;
}

class LocalPartition implements OpenPartition {
  readonly topic: TopicId;
  readonly partition: number;
  readonly state: PartitionState;
  readonly administration: GroupAdministration;
  readonly timers: TimerAdministration;
  readonly #firing: TimerFiring;
  readonly #subscriptions: PartitionSubscriptions;
  readonly #clock: Clock;
  readonly #config: PartitionConfig;
  readonly #waiters: WatermarkWaiters;
  readonly #log: LogReader;
  readonly #leader: PartitionLeader;
  readonly #opener: WriterOpener;
  readonly #expiry: GroupExpiry;
  readonly #sleeping: SleepingGroups;
  readonly #sleep: GroupSleep;
  readonly #idleGroups: IdleGroups;
  readonly #remover: RouteRemover;
  readonly #routes: NodeServices['routes'];
  readonly #retention: RetentionCheck;
  readonly #outboxes: Outboxes;
  readonly #cleaner: StepCleaner;
  #shard: Shard | null = null;
  #leadership: Leadership | null = null;
  #cancelRetention: () => void = () => {};
  #closed = false;

  constructor(options: PartitionOptions) {
    const { clock, config, source, subscriptionLimits: limits = defaultSubscriptionLimits } = options;
    const state = new PartitionState({ tailBytesMax: config.tailBytesMax, now: () => clock.now() });
    this.topic = options.topic;
    this.partition = options.partition;
    this.state = state;
    this.#clock = clock;
    this.#config = config;
    this.#waiters = new WatermarkWaiters(config.waitersMax);
    this.#log = new LogReader(state, source, clock);
    // The shard is opened with the state machine, so it does not exist yet. Nothing uses it before
    // this replica leads.
    const shard: PartitionContext['shard'] = {
      propose: (data, settle) => this.shard.propose(data, settle),
      read: (done) => this.shard.read(done),
      leadsForSure: () => this.shard.leadsForSure(),
    };
    const entries = new StepEntries(source);
    const shared = { ...options, state, shard, shardId: options.shard, limits, log: this.#log, entries };
    const onTick = (): void => this.#subscriptions.wakeSteps();
    this.#outboxes = new Outboxes({ ...shared, onTick, confirm: () => this.#subscriptions.confirm() });
    const context = { ...shared, outboxes: this.#outboxes, carrier: new StateCarrier(shared) };

    const remover = new RouteRemover(context);
    const onOldRoutes = (routes: readonly OldRoute[]): void => void remover.remove(routes);
    const leader = new PartitionLeader({ ...context, onOldRoutes });
    const sleeping = new SleepingGroups(context);
    const sleep = new GroupSleep({ ...context, leader, sleeping, onWoken: () => this.#idleGroups.check() });
    const unusedRoutes = new UnusedRoutes({ ...context, leader, onOldRoutes });
    // A first message by such a route may be in the log behind the producer's fence.
    const close = (old: readonly OldRoute[]): void => void unusedRoutes.close(old);
    const meter = new SubscriptionMeter();
    const subscriptions = new PartitionSubscriptions({
      ...context,
      sleep,
      sleeping,
      figuresOf: (dispatcher) => meter.figures(dispatcher),
      keptFor: (subscription) => this.#retention.keptFor(subscription),
    });
    const inUse = (group: number): boolean =>
      subscriptions.uses(group) ||
      state.timers.has(group) ||
      leader.timers.isChanging(group) ||
      state.steps.keeps(group);
    const goesBack = (): boolean => this.administration.goesBack;
    this.#leader = leader;
    this.#subscriptions = subscriptions;
    this.#opener = new WriterOpener({ ...context, leader, onOldRoutes: close, onMovedRoutes: onOldRoutes });
    this.#routes = options.routes;
    this.#remover = remover;
    this.#sleeping = sleeping;
    this.#sleep = sleep;
    this.#idleGroups = new IdleGroups({ ...context, leader, sleep, remover, inUse });
    this.#expiry = new GroupExpiry({
      ...context,
      leader,
      unusedRoutes,
      inUse,
      remover,
      idleGroups: this.#idleGroups,
    });
    this.administration = new GroupAdministration({ ...context, leader, sleep, subscriptions });
    this.#firing = new TimerFiring({ ...context, leader });
    const confirm = (deadline: number): Promise<Offset> => this.confirmedHighWatermark(deadline);
    this.timers = new TimerAdministration({ clock, state, leader, confirm });
    this.#retention = new RetentionCheck({ ...context, source, subscriptions, goesBack });
    this.#cleaner = new StepCleaner({ ...context, inUse: (group) => subscriptions.uses(group) });
    this.#listen(source);
  }

  #listen(source: RecordSource): void {
    this.state.listen({
      advanced: () => {
        this.#waiters.advanced(this.state.nextOffset);
        this.#subscriptions.advanced();
        this.#idleGroups.check();
      },
      timersChanged: () => this.#firing.check(),
      forwarded: () => this.#subscriptions.wakeSteps(),
      sealed: () => this.#waiters.wakeAll(),
      repositioned: (subscription) => this.#subscriptions.repositioned(subscription as SubscriptionId),
      forgotten: (groups) => this.#subscriptions.forgotten(groups),
      lettersRestored: (group) => this.#subscriptions.lettersRestored(group),
      removed: (_lowWatermark, firstIndex) => source.removeBefore(firstIndex),
      restored: (firstIndex, nextOffset) => source.expect(firstIndex, nextOffset),
      prepareTransfer: (ready) => this.#subscriptions.prepareHandOver(ready),
      leadership: (leadership) => {
        this.#leadership = leadership;
        this.#leader.onLeadership(leadership);
        this.#subscriptions.onLeadership(leadership);
        this.#firing.check();
        this.#idleGroups.check();
      },
    });
  }

  async open(openShard: PartitionOptions['openShard']): Promise<void> {
    this.#shard = await openShard(this.state);
    this.#scheduleRetention();
    this.#expiry.start();
    this.#sleeping.prepare();
  }

  get shard(): Shard {
    if (this.#shard === null) throw new RefusalError('NOT_READY', 'the partition is being opened');
    return this.#shard;
  }
  get leader(): Leadership | null {
    return this.#leadership;
  }
  get dispatch(): PartitionDispatch {
    return this.#subscriptions;
  }
  definitionsChanged(): void {
    this.#subscriptions.definitionsChanged();
  }
  get appendedBytes(): number {
    return this.#leader.appendedBytes;
  }
  get appliedLoad(): number {
    return this.state.traffic.load;
  }
  get highWatermark(): Offset {
    return this.state.nextOffset as Offset;
  }
  get lowWatermark(): Offset {
    return this.state.lowWatermark as Offset;
  }

  append(batch: AppendBatch, deadline: number): Promise<AppendAnswer> {
    return this.#sleep.append(batch, deadline);
  }

  openWriter(opening: WriterOpening, deadline: number): Promise<readonly WriterPosition[]> {
    const names = opening.groups.map(({ name }) => name);
    return this.#sleep.whileAwake(names, () => this.#opener.open(opening, deadline));
  }

  confirmedHighWatermark(deadline: number): Promise<Offset> {
    const clock = this.#clock;
    return new Promise((resolve, reject) => {
      if (this.#closed || this.#leadership?.leads !== true) {
        reject(notLeading());
        return;
      }
      const cancel = clock.after(Math.max(0, deadline - clock.now()), () => {
        reject(new RefusalError('DEADLINE', 'no majority confirmed the leader before the deadline'));
      });
      this.shard.read((confirmed) => {
        cancel();
        const lost = 'leadership was lost before it was confirmed; ask the new leader';
        if (confirmed) resolve(this.highWatermark);
        else reject(new RefusalError('NOT_LEADER', lost));
      });
    });
  }

  read(offset: Offset, bytesMax: number, group: string | null, routeEpoch?: number): Promise<RecordRange> {
    const read = (asleep?: SleepRecord): Promise<RecordRange> =>
      readRange(this.#log, offset, bytesMax, group, this.#config.scanBytesMax, routeEpoch, asleep);
    return group === null ? read() : this.#sleeping.byName(group, read);
  }

  stay(group: string, routeEpoch: number): Promise<StayStatus> {
    return this.#sleeping.byName(group, (asleep) =>
      asleep?.routeEpoch === routeEpoch
        ? { isOver: false, earlier: [] }
        : stayOf(this.state, group, routeEpoch),
    );
  }

  async findGroups(names: readonly Uint8Array[], applied: number): Promise<FoundGroups> {
    if (this.state.appliedIndex < applied) await this.#subscriptions.confirm();
    return findGroups(this.state, this.#sleeping, names);
  }

  async listGroups(from: number, prefix: string, applied: number): Promise<GroupPage> {
    if (this.state.appliedIndex < applied) await this.#subscriptions.confirm();
    return listGroups(this.state, this.#sleeping, from, prefix);
  }

  waitFor(offset: Offset, signal: AbortSignal): Promise<void> {
    if (this.#closed || this.state.nextOffset > offset) return Promise.resolve();
    return this.#waiters.wait(offset, signal);
  }

  group(name: string): GroupStatus | null {
    const bytes = Buffer.from(name, 'utf8');
    if (bytes.length === 0) return null;
    const group = this.state.names.find(bytes, 0, bytes.length);
    return group < 0 ? null : this.state.records.status(group);
  }

  groupCount(): number {
    return this.state.names.size - this.state.former.size;
  }

  sleepingCount(): number {
    const { count, hasBegun } = this.state.sleep;
    return hasBegun ? Math.max(0, count + this.groupCount() - this.#routes.count()) : 0;
  }

  timerFigures(): TimerFigures {
    return this.#firing.figures();
  }

  previewRetention(change: RetentionChange): Promise<RetentionPreview> {
    return this.#retention.preview(change);
  }

  close(): void {
    this.#closed = true;
    this.#cancelRetention();
    this.#expiry.stop();
    this.#firing.stop();
    this.#outboxes.close();
    this.#idleGroups.stop();
    this.#remover.stop();
    this.#sleeping.close();
    this.#subscriptions.close();
    this.#leader.close();
    this.#opener.close();
    this.#waiters.wakeAll();
  }

  #scheduleRetention(): void {
    if (this.#closed) return;
    this.#cancelRetention = this.#clock.after(this.#config.retentionIntervalMilliseconds, () => {
      void this.#retention.run();
      if (this.#subscriptions.leads) void this.#cleaner.round();
      this.#subscriptions.wakeSteps();
      this.#sleeping.prepare();
      this.#scheduleRetention();
    });
  }
}
