/** A partition's replica: its state, its reads, and a {@link Leader} while it leads. */

import type { Leadership, Shard, ShardId, StateMachine } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { Changes, ChangesQuestion } from '../contracts/changes.ts';
import type {
  AppendAnswer,
  AppendBatch,
  Offset,
  TopicId,
  WriterOpening,
  WriterPosition,
} from '../contracts/cluster.ts';
import { delayTime } from '../contracts/node-time.ts';
import type {
  GroupStatus,
  IdHolder,
  Partition,
  RangeWithArrivals,
  RecordRange,
  RetentionChange,
  RetentionPreview,
  SequenceSearch,
  StayStatus,
} from '../contracts/partition.ts';
import type { PartitionTimers, TimerFigures } from '../contracts/partition-timers.ts';
import type { ReplyQuestion, ReplySink } from '../contracts/replies.ts';
import type { FoundGroups, GroupPage } from '../contracts/sleep.ts';
import type { SleepDamage } from '../contracts/sleep-damage.ts';
import type { PartitionAdministration } from '../contracts/subscription.ts';
import type { AppliedLoad } from '../contracts/traffic.ts';
import { Scope } from '../runtime/tasks/scope.ts';
import { type TimeSlices, timeSlices } from '../runtime/time-slices.ts';
import { refusalWithoutLeader } from './leader/append/appender.ts';
import { defaultSubscriptionLimits, type SubscriptionLimits } from './leader/dispatch/limits.ts';
import { Leader } from './leader/leader.ts';
import { RouteRemover } from './leader/routes/route-remover.ts';
import { AcrossTerms } from './leader/term/across-terms.ts';
import { confirmBy } from './leader/term/confirm-by.ts';
import { forCaller, notLeading } from './leader/term/refusals.ts';
import { Term, type TermPorts } from './leader/term/term.ts';
import { arrivalsIn } from './read/arrivals.ts';
import { ChangeLog } from './read/change-log.ts';
import { LogReader } from './read/log-reader.ts';
import { readRange } from './read/range-reader.ts';
import type { RecordSource } from './read/record-source.ts';
import { searchSequence } from './read/sequence-search.ts';
import { WatermarkWaiters } from './read/watermark-waiters.ts';
import { ReplicaDispatch } from './replica-dispatch.ts';
import { AwakeNames } from './sleep/awake-names.ts';
import { DamagedCommands } from './sleep/damaged-commands.ts';
import { findGroups, listGroups, screenGroups } from './sleep/group-directory.ts';
import type { NameFilters } from './sleep/name-filter.ts';
import { SleepingGroups } from './sleep/sleeping-groups.ts';
import { slowedAnswer } from './slowed-answer.ts';
import type { GroupKey, GroupNumber } from './state/group-key.ts';
import { stayOf } from './state/group-move.ts';
import { heldIds } from './state/ids/held-ids.ts';
import type { NodeServices } from './state/partition-context.ts';
import { PartitionState } from './state/partition-state.ts';
import type { StayView } from './state/stay-view.ts';
import type { TimerSpill } from './state/timers/spilled-records.ts';

/** What a partition's replica is made of. */
export interface PartitionOptions extends NodeServices {
  readonly shard: ShardId;
  readonly source: RecordSource;
  readonly nameFilters: NameFilters;
  /** Default: all timers stay in memory. */
  readonly timerSpill?: TimerSpill | undefined;
  /** Opens the shard around the state machine: `spec => host.open(...)`. */
  readonly openShard: (stateMachine: StateMachine) => Promise<Shard>;
  readonly subscriptionLimits?: SubscriptionLimits | undefined;
  /** For simulations: it gets the ports of each new term, and returns those that the term uses. */
  readonly watchTerm?: ((ports: TermPorts) => TermPorts) | undefined;
  /** For simulations: returns the view through which a new term's leader reads the state. */
  readonly watchState?: ((state: PartitionState, term: Term) => PartitionState) | undefined;
}

/** An open partition. The node that opened it closes it. */
export interface OpenPartition extends Partition {
  readonly state: PartitionState;
  readonly leader: Leadership | null;
  /** Call it when the definition of a subscription of this topic changed. */
  definitionsChanged(): void;
  /** Call it when the topic has reached `groupsMax`, or its groups fill a node's memory. */
  reviewSleep(): void;
  /** Answers waiting appends and wakes waiting readers. Call it before you close the shard. */
  close(): void;
}

/** Opens a replica; resolves when its shard is open. Rejects with what `openShard` rejects with. */
export async function openPartition(options: PartitionOptions): Promise<OpenPartition> {
  const partition = new LocalPartition(options);
  try {
    await partition.open();
  } catch (error) {
    partition.state.timers.clear();
    throw error;
  }
  return partition;
}

/** Tells the node what a replica stores, so that other work can give way. */
function reportLoad(
  state: PartitionState,
  slices: TimeSlices,
  { quietTopics, topic }: PartitionOptions,
): void {
  let reported = 0;
  let newGroups = 0;
  state.listen({
    groupAdded: () => void newGroups++,
    advanced: () => {
      slices.pace?.note(state.traffic.load - reported, newGroups);
      quietTopics.note(topic, state.traffic.load - reported, newGroups);
      reported = state.traffic.load;
      newGroups = 0;
    },
  });
}

const refuse = (): Promise<never> => Promise.reject(notLeading());
/** Stands in for the leader's interfaces on a replica that does not lead. It is no promise. */
const REFUSING = new Proxy({}, { get: (_target, method) => (method === 'then' ? undefined : refuse) });

class LocalPartition implements OpenPartition {
  readonly topic: TopicId;
  readonly partition: number;
  readonly state: PartitionState;
  readonly dispatch: ReplicaDispatch;
  readonly #options: PartitionOptions;
  /** Ends when the partition closes. */
  readonly #lifetime: Scope;
  readonly #waiters: WatermarkWaiters;
  readonly #changes: ChangeLog;
  readonly #log: LogReader;
  readonly #damaged: DamagedCommands;
  readonly #sleeping: SleepingGroups;
  readonly #awake: AwakeNames;
  readonly #acrossTerms: AcrossTerms;
  readonly #remover: RouteRemover;
  #shard: Shard | null = null;
  /** What Raft has told last. */
  #leadership: Leadership | null = null;
  /** Null unless a term of this replica lasts. */
  #leader: Leader | null = null;
  /** The last term that had a leader here. A second one would give out the same lease tokens. */
  #lastTerm = 0;

  constructor(options: PartitionOptions) {
    const { clock, config, source, timerSpill } = options;
    const state = new PartitionState({
      tailBytesMax: config.tailBytesMax,
      timerSpill,
      now: () => delayTime(clock),
    });
    this.topic = options.topic;
    this.partition = options.partition;
    this.state = state;
    this.#options = options;
    this.#lifetime = new Scope(clock);
    this.#waiters = new WatermarkWaiters(config.waitersMax);
    this.#changes = new ChangeLog(state, clock);
    this.#log = new LogReader(state, source, clock);
    // `Object.assign` shares one hidden class. A spread would make new ones for each replica.
    const parts = Object.assign({}, options, { state, shardId: options.shard, lifetime: this.#lifetime });
    this.#damaged = new DamagedCommands(parts);
    this.#sleeping = new SleepingGroups({ ...parts, source: this.#damaged });
    this.#awake = new AwakeNames(parts);
    this.#acrossTerms = new AcrossTerms(clock);
    this.#remover = new RouteRemover(parts);
    this.dispatch = new ReplicaDispatch(this.#acrossTerms);
    state.listen({
      advanced: () => this.#waiters.advanced(state.nextOffset),
      sealed: () => this.#waiters.wakeAll(),
      removed: (_lowWatermark, firstIndex) => source.removeBefore(firstIndex),
      restored: (firstIndex, nextOffset) => source.expect(firstIndex, nextOffset),
      prepareTransfer: (ready) => this.#leader?.subscriptions.prepareHandOver(ready),
      leadership: (leadership) => {
        this.#leadership = leadership;
        this.#followLeadership();
      },
    });
    reportLoad(state, timeSlices(clock, 'background'), options);
  }

  async open(): Promise<void> {
    const { config, openShard } = this.#options;
    this.#shard = await openShard(this.state);
    this.#followLeadership();
    this.#sleeping.prepare();
    this.#lifetime.every(config.retentionIntervalMilliseconds, () => {
      this.#sleeping.prepare();
      void this.#damaged.review();
    });
  }

  /** Ends, begins or confirms a term, as Raft has told. */
  #followLeadership(): void {
    if (this.#shard === null || this.#leadership === null || this.#lifetime.ended) return;
    const { confirmed, leads, term } = this.#leadership;
    if (!leads || term !== this.#lastTerm) this.#leader?.term.end();
    if (leads && term !== this.#lastTerm) this.#leader = this.#elect(this.#shard, term);
    if (confirmed) this.#leader?.term.becomeConfirmed();
  }

  #elect(shard: Shard, number: number): Leader {
    const options = this.#options;
    const ports = { number, shard, clock: options.clock, state: this.state };
    const term = new Term(options.watchTerm?.(ports) ?? ports);
    this.#lastTerm = number;
    term.onEnd(() => {
      this.#leader = null;
    });
    const leader = new Leader({
      ...options,
      term,
      acrossTerms: this.#acrossTerms,
      state: options.watchState?.(this.state, term) ?? this.state,
      shardId: options.shard,
      sleeping: this.#sleeping,
      damagedCommands: this.#damaged,
      remover: this.#remover,
      limits: options.subscriptionLimits ?? defaultSubscriptionLimits,
    });
    this.dispatch.follow(leader);
    return leader;
  }

  get shard(): Shard {
    if (this.#shard === null) throw new RefusalError('NOT_READY', 'the partition is being opened');
    return this.#shard;
  }
  get leader(): Leadership | null {
    return this.#leadership;
  }
  /** It serves only the present term, so use it at once. */
  get administration(): PartitionAdministration {
    return this.#leader?.administration ?? (REFUSING as PartitionAdministration);
  }
  /** Like {@link administration}. */
  get timers(): PartitionTimers {
    return this.#leader?.timers ?? (REFUSING as PartitionTimers);
  }
  reviewSleep(): void {
    if (this.#leader?.term.isConfirmed) this.#leader.idleGroups.check();
  }
  definitionsChanged(): void {
    this.#leader?.subscriptions.definitionsChanged();
  }
  get appendedBytes(): number {
    return this.#acrossTerms.appendedBytes;
  }
  get appliedLoad(): AppliedLoad {
    return this.state.traffic;
  }
  get storedBytes(): number {
    return this.#options.source.segments().reduce((sum, { bytes }) => sum + bytes, 0);
  }
  get highWatermark(): Offset {
    return this.state.nextOffset as Offset;
  }
  get lowWatermark(): Offset {
    return this.state.lowWatermark as Offset;
  }
  get replies(): Partition['replies'] {
    return this.state.replies;
  }
  get hasOutbox(): boolean {
    return this.state.steps.outboxes.size > 0;
  }

  append(batch: AppendBatch, deadline: number): Promise<AppendAnswer> {
    if (this.#leader === null) return Promise.resolve(refusalWithoutLeader(this.#acrossTerms.answers));
    const { clock, memory } = this.#options;
    const appended = this.#leader.append(batch, deadline);
    return memory?.isHeavy('tight') ? slowedAnswer(clock, batch, appended, deadline) : appended;
  }

  appendAhead(batch: AppendBatch, routeEpoch: number, deadline: number): Promise<AppendAnswer> | null {
    return this.#leader?.appendAhead(batch, routeEpoch, deadline) ?? null;
  }

  openWriter(opening: WriterOpening, deadline: number): Promise<readonly WriterPosition[]> {
    return this.#leader?.openWriter(opening, deadline) ?? Promise.reject(notLeading());
  }

  confirmedHighWatermark(deadline: number): Promise<Offset> {
    if (this.#leader === null) return Promise.reject(notLeading());
    const context = { acrossTerms: this.#acrossTerms, term: this.#leader.term };
    return confirmBy(context, deadline, () => this.highWatermark);
  }

  read(offset: Offset, bytesMax: number, group: string | null, routeEpoch?: number): Promise<RecordRange> {
    const read = (stays?: readonly StayView[]): Promise<RecordRange> =>
      readRange(this.#log, offset, bytesMax, group, this.#options.config.scanBytesMax, routeEpoch, stays);
    return group === null ? read() : this.#sleeping.staysFor(group, routeEpoch || 'messages', read);
  }

  async readWithArrivals(offset: Offset, bytesMax: number): Promise<RangeWithArrivals> {
    const keys: GroupKey[] = [];
    const { scanBytesMax } = this.#options.config;
    const range = await readRange(this.#log, offset, bytesMax, null, scanBytesMax, 0, [], keys);
    return { range, arrivals: await arrivalsIn(this.state, this.#sleeping, range, keys) };
  }

  search(group: string, routeEpoch: number, search: SequenceSearch): Promise<SequenceSearch | null> {
    return this.#sleeping.staysFor(group, routeEpoch, (stays) => {
      const stay = stays.find((one) => one.routeEpoch === routeEpoch);
      return stay ? searchSequence(this.#log, stay, search, this.#options.config.scanBytesMax) : null;
    });
  }

  stay(group: string, routeEpoch: number): Promise<StayStatus> {
    return this.#sleeping.staysFor(group, routeEpoch, (stays) => stayOf(this.state, stays, routeEpoch));
  }

  screenGroups(names: readonly Uint8Array[], applied: number): readonly number[] | null {
    return this.state.appliedIndex < applied ? null : screenGroups(this.#awake, this.#sleeping, names);
  }

  async findGroups(names: readonly Uint8Array[], applied: number): Promise<FoundGroups> {
    if (this.state.appliedIndex < applied) await this.#confirm();
    return findGroups(this.state, this.#awake, this.#sleeping, names);
  }

  async listGroups(from: number, prefix: string, applied: number): Promise<GroupPage> {
    if (this.state.appliedIndex < applied) await this.#confirm();
    return listGroups(this.state, this.#sleeping, from as GroupNumber, prefix);
  }

  waitFor(offset: Offset, signal: AbortSignal): Promise<void> {
    if (this.#lifetime.ended || this.state.nextOffset > offset) return Promise.resolve();
    return this.#waiters.wait(offset, signal);
  }

  changes(question: ChangesQuestion): Promise<Changes> {
    return this.#changes.changes(question);
  }

  awaitReplies(question: ReplyQuestion, sink: ReplySink): () => void {
    if (this.#leader?.term.isConfirmed) return this.#leader.replyWaits.add(question, sink);
    sink.lost();
    return () => {};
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
    const { count, hasBegun, lasting } = this.state.sleep;
    const groups = count - lasting.sums.former + this.groupCount();
    return hasBegun ? Math.max(0, groups - this.#options.routes.count()) : 0;
  }

  sleepDamage(): SleepDamage | null {
    return this.#damaged.report();
  }

  timerFigures(): TimerFigures {
    const { sleep, timers } = this.state;
    const { sums } = sleep.lasting;
    const firstDue = Math.min(timers.firstDue, sleep.lasting.first('firstDue'));
    return {
      pending: timers.count + sums.timers,
      bytes: timers.bytes + sums.timerBytes,
      fired: this.#acrossTerms.timersFired,
      overdueMilliseconds: Math.max(0, this.#options.clock.wallTime() - firstDue),
    };
  }

  idHolders(): readonly IdHolder[] {
    const { config, definitions } = this.#options;
    return heldIds({ config, definitions, state: this.state }).holders;
  }

  idFigures(): { readonly count: number; readonly bytes: number } {
    return { count: this.state.ids.size, bytes: this.state.ids.memoryBytes };
  }

  previewRetention(change: RetentionChange): Promise<RetentionPreview> {
    return forCaller(this.#leader?.previewRetention(change) ?? refuse());
  }

  close(): void {
    this.#lifetime.end();
    // First the answers, so that queued appends hear of the shutdown, and not of a step-down.
    this.#acrossTerms.answers.close();
    this.#leader?.term.end();
    this.#sleeping.close();
    this.#awake.close();
    this.#waiters.wakeAll();
    this.#changes.close();
  }

  #confirm(): Promise<void> {
    return forCaller(this.#leader?.term.confirm() ?? refuse());
  }
}
