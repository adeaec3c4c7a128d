/** Opens and removes the replicas on this node, as the placement says. */

import { META_SHARD, type ShardId } from '@seriatim/multiraft';
import type { Configuration, ReplicaId } from '@seriatim/raft';
import { isBelowFloor } from '../../meta/levels.ts';
import type { ShardOwner } from '../../meta/meta-tables.ts';
import { FIRST_REPLICA, heldReplicas } from '../../meta/model.ts';
import { pause, Waiters } from '../../runtime/deadline.ts';
import type { ControlContext } from '../context.ts';

/** A replica that this node should have. */
export interface LocalReplica extends ShardOwner {
  readonly replica: ReplicaId;
  /** First configuration; empty voters: a learner that waits to be contacted. */
  readonly initial: Configuration;
  /** Its position in the placement. 0 is the preferred leader; -1: the replica is leaving. */
  readonly place: number;
}

/** Opens a replica, with what is on disk of it. */
export type OpenReplica = (replica: LocalReplica) => Promise<void>;

/** What the watcher needs of its node. */
export interface PlacementWatcherOptions extends Pick<ControlContext, 'node' | 'clock' | 'state'> {
  /** True once the meta state has caught up after this start. */
  readonly isCurrent: () => boolean;
  /** Replica id of this node in the meta shard. */
  readonly metaReplica: ReplicaId;
  /** Shards found on disk at start, with the replica that wrote them. The meta shard is ignored. */
  readonly found: ReadonlyMap<ShardId, ReplicaId>;
  /** Closes a replica; it may not be open. */
  readonly close: (shard: ShardId) => Promise<void>;
  /** Removes the files of a closed shard. */
  readonly remove: (shard: ShardId) => Promise<void>;
  /**
   * Called once, when the cluster has given this node new replicas in place of those here. The old
   * files may be the only copy of acknowledged messages, so nothing is closed or removed any more.
   * The node must start again and set its data aside.
   */
  readonly onReplaced: () => void;
  /** Told when opening, closing or removing failed; it is tried again. */
  readonly onFailure: (shard: ShardId, error: unknown) => void;
}

/** Pause after a failure. */
const RETRY_MILLISECONDS = 1_000;
/** Shards opened or closed at the same time. */
const PARALLEL_MAX = 8;

/**
 * Compares the placement with this node after each change and does what is missing, one step per
 * shard at a time. Shard ids are never reused. So a shard that was given out and has no owner was
 * certainly deleted. A shard that the local meta replica does not know yet is left alone, because
 * that replica may be behind after a restart.
 */
export class PlacementWatcher {
  readonly #options: PlacementWatcherOptions;
  readonly #open = new Map<ShardId, ReplicaId>();
  /** Files of shards that are not open, by the replica that wrote them. */
  readonly #files: Map<ShardId, ReplicaId>;
  readonly #busy = new Set<ShardId>();
  readonly #failed = new Set<ShardId>();
  readonly #idle = new Waiters();
  /** Every shard for which this node may differ from the placement. No other one is looked at. */
  readonly #unsettled: Set<ShardId>;
  /** Null until the start. */
  #opener: OpenReplica | null = null;
  #stopped = false;
  #scheduled = false;

  constructor(options: PlacementWatcherOptions) {
    this.#options = options;
    this.#files = new Map(options.found);
    this.#files.delete(META_SHARD);
    this.#unsettled = new Set(this.#files.keys());
    options.state.watchPlacement((shard) => this.#unsettled.add(shard));
    options.state.onChange(() => this.#schedule());
  }

  /** Begins; to be called once the local meta replica is open. */
  start(open: OpenReplica): void {
    this.#opener = open;
    this.#schedule();
  }

  /** True while the shard is open, being opened or closed, or has files here. */
  holds(shard: ShardId): boolean {
    return this.#open.has(shard) || this.#files.has(shard) || this.#busy.has(shard);
  }

  /** How many replicas the placement wants here that are not open. */
  missing(): number {
    let missing = 0;
    for (const shard of this.#unsettled)
      if (!this.#open.has(shard) && this.#wanted(shard) !== undefined) missing += 1;
    return missing;
  }

  /**
   * Stops, and resolves when no step is under way. Replicas stay open until the node closes them.
   */
  async stop(): Promise<void> {
    this.#stopped = true;
    while (this.#busy.size > 0) await new Promise<void>((resolve) => this.#idle.add(resolve));
  }

  /** Waits for a later turn, since a listener must not open shards in the middle of an apply. */
  #schedule(): void {
    if (this.#scheduled || this.#stopped) return;
    this.#scheduled = true;
    this.#options.clock.soon(() => {
      this.#scheduled = false;
      this.#options.clock.work?.begin('admin');
      this.#reconcile();
    });
  }

  #reconcile(): void {
    const open = this.#opener;
    if (this.#stopped || open === null) return;
    const { metaReplica, node, state } = this.#options;
    const own = state.metaReplicas.find((placed) => placed.node === node)?.replica ?? 0;
    if (own > metaReplica) {
      this.#stopped = true;
      this.#options.onReplaced();
      return;
    }
    if (isBelowFloor(state)) return;
    for (const shard of this.#unsettled) {
      if (this.#busy.size >= PARALLEL_MAX) return;
      if (!this.#busy.has(shard) && !this.#failed.has(shard)) this.#settle(shard, own === metaReplica, open);
    }
  }

  /** Begins the next step for a shard, if it needs one and can take it now. */
  #settle(shard: ShardId, isMember: boolean, open: OpenReplica): void {
    const { isCurrent, state } = this.#options;
    const wanted = this.#wanted(shard);
    const here = this.#open.get(shard) ?? this.#files.get(shard);
    if (here !== undefined && here !== wanted?.replica) {
      // A node that was removed keeps its files: after a recovery they may be the only copy.
      const hasMoved = isMember && here < state.nextReplica;
      if (hasMoved || this.#isDeleted(shard)) this.#begin(shard, () => this.#drop(shard));
    } else if (wanted === undefined || this.#open.has(shard)) {
      this.#unsettled.delete(shard);
    } else if (here !== undefined || isCurrent()) {
      // An old meta state may name a replica that has moved away. That replica must not begin
      // again with an empty log, because it would forget its votes and entries.
      this.#begin(shard, () => this.#openReplica(wanted, open));
    }
  }

  /** True when the shard's topic was deleted. */
  #isDeleted(shard: ShardId): boolean {
    const { state } = this.#options;
    // A shard without an owner is deleted only if this node's meta state already knows the shard.
    // Otherwise it may be new.
    return shard < state.nextShard && state.shardOwner(shard) === undefined;
  }

  /**
   * The shard's replica that is placed on this node. Leaves out one from before this node lost its
   * disk, because it will be replaced.
   */
  #wanted(shard: ShardId): LocalReplica | undefined {
    const { metaReplica, node, state } = this.#options;
    const owner = state.shardOwner(shard);
    if (owner === undefined) return undefined;
    const { partition } = owner;
    const replicaMin = metaReplica >= FIRST_REPLICA ? metaReplica : 0;
    const placed = heldReplicas(partition).find((candidate) => candidate.node === node);
    if (placed === undefined || placed.replica < replicaMin) return undefined;
    const founder = partition.founders.includes(placed.replica);
    return {
      ...owner,
      replica: placed.replica,
      initial: { voters: founder ? partition.founders : [], outgoing: [], learners: [], learnersNext: [] },
      place: partition.replicas.indexOf(placed),
    };
  }

  #begin(shard: ShardId, work: () => Promise<void>): void {
    this.#busy.add(shard);
    work()
      .catch((error: unknown) => {
        this.#failed.add(shard);
        this.#options.onFailure(shard, error);
        void pause(this.#options.clock, RETRY_MILLISECONDS).then(() => {
          this.#failed.delete(shard);
          this.#schedule();
        });
      })
      .finally(() => {
        this.#busy.delete(shard);
        this.#idle.wake();
        this.#schedule();
      });
  }

  async #openReplica(replica: LocalReplica, open: OpenReplica): Promise<void> {
    const { shard } = replica.partition;
    await open(replica);
    this.#open.set(shard, replica.replica);
    this.#files.delete(shard);
  }

  async #drop(shard: ShardId): Promise<void> {
    await this.#options.close(shard);
    const replica = this.#open.get(shard);
    if (replica !== undefined) this.#files.set(shard, replica);
    this.#open.delete(shard);
    await this.#options.remove(shard);
    this.#files.delete(shard);
  }
}
