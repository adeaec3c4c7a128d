/**
 * An operator of the simulation who changes the members of shards: what the meta shard's operations
 * will do.
 */
import type { NodeId, Shard, ShardId } from '@seriatim/multiraft';
import type { ConfigurationChange, ReplicaId } from '@seriatim/raft';
import type { Directory } from './directory.ts';
import type { Random } from './random.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimulatedNode } from './simulated-node.ts';

/** How often a change that is under way is looked at. */
const REVIEW_MILLISECONDS = 150;
/** A new replica becomes a voter when it lacks fewer entries than this. */
const LAG_MAX = 50;

/**
 * Brings the members of shards to what the directory wants, one step at a time; each step may be
 * repeated.
 */
export class MembershipOperator {
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #directory: Directory;
  readonly #nodes: readonly SimulatedNode[];
  /** Shards whose members are changing. True: a step was proposed and its fate is not known. */
  readonly #changing = new Map<ShardId, boolean>();
  completed = 0;
  repairWaits = 0;

  constructor(scheduler: Scheduler, random: Random, directory: Directory, nodes: readonly SimulatedNode[]) {
    this.#scheduler = scheduler;
    this.#random = random;
    this.#directory = directory;
    this.#nodes = nodes;
  }

  get idle(): boolean {
    return this.#changing.size === 0;
  }

  /**
   * Begins to replace some replica of this shard on a node that has none of it; does nothing when
   * there is no such node.
   */
  begin(shard: ShardId): void {
    if (this.#changing.has(shard)) return;
    const placed = this.#directory.ofShard(shard);
    const free = this.#nodes.filter((node) => placed.every((placement) => placement.node !== node.id));
    if (free.length === 0) return;
    this.#directory.leave(this.#random.pick(placed).replica);
    this.#follow(this.#directory.add(shard, this.#random.pick(free).id).node);
    this.converge(shard);
  }

  /** Goes on until the shard's voters are the wanted ones. */
  converge(shard: ShardId): void {
    if (this.#changing.has(shard)) return;
    this.#changing.set(shard, false);
    this.#review(shard);
  }

  #review(shard: ShardId): void {
    if (this.#changing.get(shard) === false) this.#advance(shard);
    if (!this.#changing.has(shard)) return;
    this.#scheduler.after(REVIEW_MILLISECONDS, 'world', null, () => this.#review(shard));
  }

  #advance(shard: ShardId): void {
    const leader = this.#leader(shard);
    const status = leader?.status();
    if (leader === undefined || status === undefined || status.configuration.outgoing.length > 0) return;
    const { voters, learners } = status.configuration;
    const wanted = this.#directory.wanted(shard).map(({ replica }) => replica);
    const added = wanted.filter((replica) => !voters.includes(replica));
    if (added.length === 0 && voters.length === wanted.length && learners.length === 0) {
      // Committed, as the change was settled on some leader or a later leader could not have it
      // without.
      if (status.commit === status.last) this.#finish(shard, wanted);
    } else if (!added.every((replica) => learners.includes(replica))) {
      this.#change(shard, leader, { voters, learners: added });
    } else if (added.every((replica) => this.#isCaughtUp(status, replica))) {
      if (this.#awaitsRepair(shard, leader)) this.repairWaits += 1;
      else this.#change(shard, leader, { voters: wanted, learners: [] });
    }
  }

  /**
   * Like a real leader, it keeps the old replica while that might have the last sound copy. A real
   * leader that leaves hands over first, so any of the other replicas would then decide.
   */
  #awaitsRepair(shard: ShardId, leader: Shard): boolean {
    const staying = this.#directory.wanted(shard);
    const own = staying.filter(({ replica }) => replica === leader.replica);
    const deciding = (own.length > 0 ? own : staying).map(({ node }) => node);
    return this.#nodes.some(({ id, nodeStore }) => deciding.includes(id) && nodeStore?.awaitsRepair(shard));
  }

  #isCaughtUp({ progress, last }: ReturnType<Shard['status']>, replica: ReplicaId): boolean {
    const match = progress.find((member) => member.replica === replica)?.match;
    return match !== undefined && match + LAG_MAX > last;
  }

  #finish(shard: ShardId, wanted: readonly ReplicaId[]): void {
    this.#changing.delete(shard);
    this.completed += 1;
    for (const { replica, node } of this.#directory.ofShard(shard)) {
      if (wanted.includes(replica)) continue;
      this.#directory.remove(replica);
      this.#follow(node);
    }
  }

  #change(shard: ShardId, leader: Shard, change: ConfigurationChange): void {
    const done = (): void => {
      if (this.#changing.has(shard)) this.#changing.set(shard, false);
    };
    if (leader.change(change, done).type === 'refused') return;
    this.#changing.set(shard, true);
    // Its leader may be cut off or gone: whoever leads then is asked again.
    this.#scheduler.after(3_000, 'world', null, done);
  }

  #leader(shard: ShardId): Shard | undefined {
    let best: Shard | undefined;
    for (const node of this.#nodes) {
      const candidate = node.process?.paused === false ? node.host?.get(shard) : undefined;
      if (candidate === undefined || candidate.status().role !== 'leader') continue;
      if (best === undefined || candidate.status().term > best.status().term) best = candidate;
    }
    return best;
  }

  #follow(node: NodeId): void {
    this.#nodes
      .find(({ id }) => id === node)
      ?.follow()
      .catch(() => undefined);
  }
}
