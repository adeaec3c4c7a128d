/** The meta shard's state machine, and the view of it that every node reads. */

import type { EntryDescription, Leadership, NodeId, ShardId, StateMachine } from '@seriatim/multiraft';
import type { Condition, Entry, Index, ReplicaId, Term } from '@seriatim/raft';
import type { MetaView, ReplicaPlacement, SleepProgress, TopicId, WriterView } from '../contracts/cluster.ts';
import type {
  ActionRecord,
  SubscriptionDefinitions,
  SubscriptionId,
  TimerClearing,
} from '../contracts/subscription.ts';
import type { AccessTable } from './access-table.ts';
import type { BackupRecord } from './backup-record.ts';
import { decodeCommand } from './command-codec.ts';
import { notesTerms } from './earlier/replay.ts';
import { executeCommand, type MetaCommand, type MetaResult } from './execute.ts';
import type { FenceTable } from './fence-table.ts';
import { readImage, writeImage } from './image.ts';
import { FEATURE_LEVEL, FLOOR_LEVEL } from './levels.ts';
import type { Membership } from './membership.ts';
import { MetaTables, type ShardOwner } from './meta-tables.ts';
import {
  type GroupColumns,
  heldReplicas,
  LOST_IDS,
  type MissedDeletion,
  type MoveGroupsOperation,
  type MoveReplicaOperation,
  type NodeRecord,
  type Operation,
  type SubscriptionRecord,
  type TopicRecord,
} from './model.ts';
import { type NextRoute, nextRoute } from './next-route.ts';
import type { RelayRecord } from './relay-record.ts';
import type { Repair } from './repair.ts';

/** Leadership until this replica hears of a leader. */
const NOBODY: Leadership = {
  term: 0 as Term,
  leader: 0 as ReplicaId,
  leads: false,
  confirmed: false,
};

/** Commands that change nothing that {@link MetaView.onChange} reports. */
const QUIET: ReadonlySet<string> = new Set([
  'assignRoutes',
  'confirmTerms',
  'fenceAttempts',
  'removeRoutes',
  'sleepRoutes',
  'openWriter',
  'recordAudit',
  'noteBackup',
  'noteRelay',
  'forgetRelay',
  'advanceRepair',
  'settleMissedDeletions',
  'reserveProducerIds',
]);

/**
 * State of the meta shard. `apply` is deterministic: equal entries give equal images. A command
 * that this program does not know throws from `apply`, which stops the shard with that message
 * instead of letting replicas drift apart.
 */
export class MetaState implements StateMachine, MetaView, SubscriptionDefinitions {
  #tables = new MetaTables();
  #applied = 0 as Index;
  #leadership: Leadership = NOBODY;
  /** Answers wanted by proposers on this node; others are not kept. */
  readonly #wanted = new Map<Index, { readonly term: Term; result: MetaResult | null }>();
  readonly #changeListeners: (() => void)[] = [];
  readonly #placementListeners: ((shard: ShardId) => void)[] = [];
  readonly #routeListeners: ((topics: readonly GroupColumns[] | null) => void)[] = [];
  readonly #subscriptionListeners: ((topic: TopicId) => void)[] = [];
  readonly #leadershipListeners: (() => void)[] = [];
  /** Waits of {@link whenApplied}, by index. */
  #waits: { readonly index: Index; readonly reached: () => void }[] = [];
  #toldMembers: readonly ReplicaPlacement[] = [];
  #topics: readonly TopicRecord[] | null = null;
  #nodes: readonly NodeRecord[] | null = null;

  // --- StateMachine

  /** {@inheritDoc StateMachine.apply} */
  apply(entries: readonly Entry[]): void {
    let changed = false;
    for (const entry of entries) {
      if (entry.type === 'command') {
        const command = decodeCommand(entry.data);
        const result = executeCommand(this.#tables, command, entry.index);
        const wanted = this.#wanted.get(entry.index);
        if (wanted?.term === entry.term) wanted.result = result;
        if (!QUIET.has(command.type)) changed = true;
        if (command.type === 'assignRoutes')
          for (const listener of this.#routeListeners) listener(command.topics);
      }
      this.#applied = entry.index;
      if (notesTerms(this)) this.#noteTerm(entry);
    }
    this.#afterChange(changed);
  }

  /** Keeps what {@link routeCondition} needs. */
  #noteTerm({ type, term }: Entry): void {
    const tables = this.#tables;
    if (type === 'noop') tables.termStarts = [...tables.termStarts, this.routeEpochMax];
    // Only a recovery begins a term with a configuration. It may have lost committed routes. So no
    // later no-op may get one of their epochs, and an unconfirmed no-op before it proves nothing.
    if (type === 'configuration' && term > (tables.appliedTerm ?? term)) {
      tables.termStarts = tables.termStarts.filter((epoch) => epoch <= tables.confirmedEpoch);
      tables.next.epochOffset += LOST_IDS;
    }
    tables.appliedTerm = term;
  }

  /** {@inheritDoc StateMachine.image} */
  image(): Iterable<Uint8Array> {
    return writeImage(this.#tables, this.#applied);
  }

  /** {@inheritDoc StateMachine.restore} */
  restore(chunks: Iterable<Uint8Array>): void {
    for (const _ of this.restoreInSteps(chunks));
  }

  /** {@inheritDoc StateMachine.restoreInSteps} */
  *restoreInSteps(chunks: Iterable<Uint8Array>): Generator<void, void> {
    const { tables, applied } = yield* readImage(chunks);
    // Subscriptions and shards that are not in the image were deleted, so they have changed too.
    for (const record of this.#tables.subscriptions.all()) tables.subscriptions.changed(record.topic);
    for (const shard of this.#tables.owners.keys()) tables.changedShards.add(shard);
    this.#tables = tables;
    this.#applied = applied;
    this.#afterChange(true);
    for (const listener of this.#routeListeners) listener(null);
  }

  /** {@inheritDoc StateMachine.describe} */
  describe(_entry: Entry): EntryDescription | null {
    return null;
  }

  /** {@inheritDoc StateMachine.onLeadership} */
  onLeadership(leadership: Leadership): void {
    this.#leadership = leadership;
    for (const listener of this.#leadershipListeners) listener();
  }

  #afterChange(changed: boolean): void {
    if (changed) {
      this.#topics = null;
      this.#nodes = null;
    }
    if (changed) this.#tellPlacement();
    if (this.#waits.length > 0) {
      const reached = this.#waits.filter(({ index }) => index <= this.#applied);
      this.#waits = this.#waits.filter(({ index }) => index > this.#applied);
      for (const wait of reached) wait.reached();
    }
    if (changed) for (const listener of this.#changeListeners) listener();
    for (const topic of this.#tables.subscriptions.takeChanged()) {
      for (const listener of this.#subscriptionListeners) listener(topic);
    }
  }

  #tellPlacement(): void {
    const { changedShards } = this.#tables;
    for (const shard of changedShards) for (const listener of this.#placementListeners) listener(shard);
    changedShards.clear();
  }

  // --- For the control plane

  /** Last index applied here. */
  get appliedIndex(): Index {
    return this.#applied;
  }
  /** A new route, and a move that begins, get a higher epoch from now on. */
  get routeEpochMax(): number {
    return this.#applied + this.#tables.next.epochOffset;
  }
  /**
   * The route that a command gives all its groups, if it is proposed at `index`. Null unless that
   * is certain: see {@link nextRoute}.
   */
  nextRoute(command: Extract<MetaCommand, { type: 'assignRoutes' }>, index: Index): NextRoute | null {
    if (index !== this.#applied + 1) return null;
    return nextRoute(this.#tables, command, index);
  }
  /**
   * Whether the command of a {@link nextRoute} is committed. It was proposed right after a
   * committed entry, so only the no-op of a later leader can have taken its place. The answer is
   * open until that no-op is confirmed. A route that a recovery has lost counts as committed,
   * because its messages may have been acknowledged.
   */
  routeCondition(epoch: number): Condition {
    if (epoch > this.routeEpochMax) return 'open';
    // The list has no limit and the epoch is usually recent, so the search begins at the end.
    if (this.#tables.termStarts.findLast((start) => start <= epoch) !== epoch) return 'met';
    return epoch <= this.#tables.confirmedEpoch ? 'failed' : 'open';
  }
  /** True while the last no-op waits for the command `confirmTerms`. */
  get hasUnconfirmedTerm(): boolean {
    return (this.#tables.termStarts.at(-1) ?? 0) > this.#tables.confirmedEpoch;
  }
  /** Who leads the meta shard, as this replica sees it. */
  get leadership(): Leadership {
    return this.#leadership;
  }
  /** Called when {@link leadership} changed. */
  onLeadershipChange(listener: () => void): void {
    this.#leadershipListeners.push(listener);
  }
  /**
   * Keeps the answer of the command at `index` for {@link takeResult}. Call this before that index
   * is applied.
   */
  expect(index: Index, term: Term): void {
    this.#wanted.set(index, { term, result: null });
  }
  /**
   * Returns the answer of an expected command, once. Null if another command, or none, was applied
   * there.
   */
  takeResult(index: Index, term: Term): MetaResult | null {
    const wanted = this.#wanted.get(index);
    // A proposal that was overwritten must not take the answer of the later one that has its index
    // now.
    if (wanted?.term !== term) return null;
    this.#wanted.delete(index);
    return wanted.result;
  }
  /** Calls `reached` when this replica has applied `index`; the returned function cancels. */
  whenApplied(index: Index, reached: () => void): () => void {
    if (index <= this.#applied) {
      reached();
      return () => {};
    }
    const wait = { index, reached };
    this.#waits.push(wait);
    return () => {
      this.#waits = this.#waits.filter((candidate) => candidate !== wait);
    };
  }
  /** An operation, while it runs or is kept after its end. */
  operation(id: number): Operation | undefined {
    return this.#tables.operations.get(id);
  }
  /** Operations, running and lately ended, oldest first. */
  operations(): readonly Operation[] {
    return [...this.#tables.operations.values()];
  }
  /** Running moves of groups of a topic. */
  moves(topic: TopicId): readonly MoveGroupsOperation[] {
    return this.#tables.moves(topic);
  }
  /** Loads of a topic's partitions that decide where the next group goes, in groups. */
  loadsForChoice(topic: TopicId): readonly number[] {
    return this.#tables.routes.get(topic)?.loadsForChoice ?? [];
  }
  /** The cluster's feature level; 0 before it was first raised. */
  get featureLevel(): number {
    return this.#tables.featureLevel;
  }
  get producersEnd(): number {
    return this.#tables.next.producer;
  }
  get generationOffset(): number {
    return this.#tables.generationOffset ?? 0;
  }
  /** True from a restore until the fencing tokens are raised. */
  get isRestored(): boolean {
    return this.#tables.isRestored === true;
  }
  /**
   * The level at which this cluster begins, once its nodes have registered. A restored one keeps
   * that of its backup, because only an operator finishes an upgrade.
   */
  get firstLevel(): number {
    const { generationOffset, restoredLevel = FLOOR_LEVEL } = this.#tables;
    // Only a restore sets the offset.
    return generationOffset === undefined ? FEATURE_LEVEL : restoredLevel;
  }
  /** Changes with each recovery and each restore. */
  get history(): string {
    return `${this.#tables.next.epochOffset} ${this.generationOffset}`;
  }
  /** Null in a new cluster until it has a feature level, and in the first release's data. */
  get membership(): Membership | null {
    return this.#tables.membership;
  }
  /** True if the node has a replica of any partition. */
  hasReplicas(node: NodeId): boolean {
    return this.#tables.hasReplicas(node);
  }
  /** Running relocations of replicas. */
  replicaMoves(): readonly MoveReplicaOperation[] {
    return this.operations().flatMap((one) =>
      one.kind === 'moveReplica' && one.state === 'running' ? one : [],
    );
  }
  /** Replicas that a node lost with its disk, and does not have again yet. */
  unfilledReplicas(): readonly { readonly node: NodeId; readonly shard: ShardId }[] {
    return this.operations().flatMap((one) =>
      one.kind === 'replaceReplicas' && one.state === 'running'
        ? one.replacements.flatMap(({ done, shard }) => (done ? [] : { node: one.node, shard }))
        : [],
    );
  }
  /** The next replica id: those below it were given out. */
  get nextReplica(): number {
    return this.#tables.next.replica;
  }
  /** Replicas of the meta shard. */
  get metaReplicas(): readonly ReplicaPlacement[] {
    return this.#tables.metaReplicas;
  }
  /** Node of a replica of the meta shard, or undefined. */
  metaNode(replica: ReplicaId): NodeId | undefined {
    return (
      this.#tables.metaNode(replica) ?? this.#toldMembers.find((placed) => placed.replica === replica)?.node
    );
  }
  /**
   * Tells a replica that is still empty where the other meta replicas are. It must answer them to
   * catch up.
   */
  tellMembers(members: readonly ReplicaPlacement[]): void {
    this.#toldMembers = members;
  }
  /** Node of a replica of a partition's shard, or undefined. */
  partitionNode(shard: ShardId, replica: ReplicaId): NodeId | undefined {
    const owner = this.#tables.owners.get(shard);
    return owner && heldReplicas(owner.partition).find((placed) => placed.replica === replica)?.node;
  }
  /** Identities and audit events. A new image replaces the table, so don't keep it. */
  get access(): AccessTable {
    return this.#tables.access;
  }
  /** A new image replaces the table, so don't keep it. */
  get fences(): FenceTable {
    return this.#tables.fences;
  }
  /** Repairs, open and lately ended, by their ids. */
  get repairs(): ReadonlyMap<number, Repair> {
    return this.#tables.repairs;
  }
  get missedDeletions(): ReadonlyMap<number, MissedDeletion> {
    return this.#tables.missedDeletions;
  }
  get backups(): readonly BackupRecord[] {
    return this.#tables.backups;
  }
  get relays(): readonly RelayRecord[] {
    return this.#tables.relays;
  }
  /** Like {@link topics}, with the deleted topics whose shards still send their outboxes. */
  placedTopics(): readonly TopicRecord[] {
    return this.#tables.sendingTopics.size === 0 ? this.topics() : this.#tables.placedTopics();
  }
  /** Calls `listener` now for each placed shard, and later for each whose placement changes. */
  watchPlacement(listener: (shard: ShardId) => void): void {
    this.#placementListeners.push(listener);
    for (const shard of this.#tables.owners.keys()) listener(shard);
  }
  /** The next shard id: those below it were given out. */
  get nextShard(): number {
    return this.#tables.next.shard;
  }

  // --- MetaView

  get clusterId(): string {
    return this.#tables.clusterId;
  }
  nodes(): readonly NodeRecord[] {
    this.#nodes ??= [...this.#tables.nodes.values()].sort((left, right) => left.id - right.id);
    return this.#nodes;
  }
  node(id: NodeId): NodeRecord | undefined {
    return this.#tables.nodes.get(id);
  }
  topics(): readonly TopicRecord[] {
    this.#topics ??= [...this.#tables.topics.values()];
    return this.#topics;
  }
  topic(name: string): TopicRecord | undefined {
    return this.#tables.topicsByName.get(name);
  }
  topicById(id: TopicId): TopicRecord | undefined {
    return this.#tables.topics.get(id);
  }
  shardOwner(shard: ShardId): ShardOwner | undefined {
    return this.#tables.owners.get(shard);
  }
  findRoute(topic: TopicId, bytes: Uint8Array, start: number, end: number): number {
    return this.#tables.routes.get(topic)?.find(bytes, start, end) ?? -1;
  }
  routePartition(topic: TopicId, row: number): number {
    return this.#tables.routes.get(topic)?.partition(row) ?? 0;
  }
  routeEpoch(topic: TopicId, row: number): number {
    return this.#tables.routes.get(topic)?.epoch(row) ?? 0;
  }
  routes(topic: TopicId): ReturnType<MetaView['routes']> {
    return this.#tables.routes.get(topic)?.rows() ?? [];
  }
  routeCount(topic: TopicId): number {
    return this.#tables.routes.get(topic)?.count ?? 0;
  }
  routeBytes(topic: TopicId): number {
    return this.#tables.routes.get(topic)?.memoryBytes ?? 0;
  }
  sleepProgress(topic: TopicId): SleepProgress | undefined {
    return this.#tables.routes.get(topic)?.sleepProgress;
  }
  loads(topic: TopicId): readonly number[] {
    return this.#tables.routes.get(topic)?.loads ?? [];
  }
  get producerNameCount(): number {
    return this.#tables.writers.size;
  }
  isNamedProducer(producerId: number): boolean {
    return this.#tables.writersById.has(producerId);
  }
  isAlwaysFenced(producerId: number): boolean {
    return this.#tables.writersById.get(producerId)?.isAlwaysFenced === true;
  }
  writer(name: string): WriterView | undefined {
    return this.#tables.writers.get(name);
  }
  writerById(producerId: number): WriterView | undefined {
    return this.#tables.writersById.get(producerId);
  }
  onChange(listener: () => void): void {
    this.#changeListeners.push(listener);
  }
  /** Calls `listener` with the groups that may just have got a route. Null: it may be any. */
  onRoutes(listener: (topics: readonly GroupColumns[] | null) => void): void {
    this.#routeListeners.push(listener);
  }
  // --- SubscriptionDefinitions

  subscriptions(topic: TopicId): readonly SubscriptionRecord[] {
    return this.#tables.subscriptions.of(topic);
  }
  subscription(topic: TopicId, name: string): SubscriptionRecord | undefined {
    return this.#tables.subscriptions.find(topic, name);
  }
  subscriptionById(id: SubscriptionId): SubscriptionRecord | undefined {
    return this.#tables.subscriptions.get(id);
  }
  wasDeleted(id: SubscriptionId): boolean {
    return id < this.#tables.next.subscription && this.#tables.subscriptions.get(id) === undefined;
  }
  timerClearings(topic: TopicId): readonly TimerClearing[] {
    const deleted = this.#tables.topics.get(topic)?.clearings ?? [];
    const present = this.subscriptions(topic).flatMap(({ id, clearedIn }) =>
      clearedIn === undefined ? [] : { id, clearedIn },
    );
    return [...deleted, ...present];
  }
  onSubscriptionChange(listener: (topic: TopicId) => void): void {
    this.#subscriptionListeners.push(listener);
  }
  /** The actions on the whole subscription, the oldest first. */
  subscriptionActions(id: SubscriptionId): readonly ActionRecord[] {
    return this.#tables.subscriptions.actions(id);
  }
}
