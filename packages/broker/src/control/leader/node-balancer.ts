import { META_SHARD, type NodeId, type ShardId } from '@seriatim/multiraft';
import type { MetaCommand } from '../../meta/execute.ts';
import { hasMembers, isSameSet, type Membership, wantedMembers } from '../../meta/membership.ts';
import { timeSlices } from '../../runtime/time-slices.ts';
import type { ControlContext } from '../context.ts';
import { fillingNodes, majorityCheck } from './filling.ts';
import {
  chooseVoters,
  nextChange,
  type PlanFacts,
  type PlannedChange,
  type PlannedNode,
  planInSteps,
} from './plan.ts';

/** A node gets replicas after it has been up for this long. */
const UP_MILLISECONDS = 2_000;
/** A moving partition gives up a replica whose node has been down for this long. */
const DOWN_MILLISECONDS = 60_000;
const CALL_MILLISECONDS = 5_000;
/** An election that takes longer might never end: running nodes can have unusable replicas. */
const ELECTION_MILLISECONDS_MAX = 15_000;
/**
 * A plan walks all topics. If it finds nothing and nothing moves, the next one waits this long for
 * each topic. So planning takes the same part of the time in a cluster of any size. A change of a
 * node or a move ends the wait.
 */
const REST_MILLISECONDS_PER_TOPIC = 1;

interface IdlePlan {
  /** The states of the nodes, and the running moves. */
  readonly key: string;
  /** True if a replica moved, or a partition lacked a leader. */
  dependsOnLeaders: boolean;
}

/** Spreads replicas and meta voters over the active nodes, and removes the nodes that leave. */
export class NodeBalancer {
  readonly #context: ControlContext;
  readonly #seen = new Map<NodeId, { readonly isUp: boolean; readonly since: number }>();
  /** Counts only on the meta leader: an answer can arrive after the term, and nothing renews it. */
  readonly #full = new Set<NodeId>();
  /** When {@link isSettled} first found each partition without a leader. */
  readonly #leaderlessSince = new Map<ShardId, number>();
  /** The last plan, while it has found nothing to do and what it has read still holds. */
  #idle: IdlePlan | null = null;
  #rest = { key: '', until: 0 };

  constructor(context: ControlContext) {
    this.#context = context;
    context.state.watchPlacement((shard) => {
      this.#idle = null;
      this.#leaderlessSince.delete(shard);
    });
    context.leaders.onChange((shard) => {
      if (this.#idle?.dependsOnLeaders) this.#idle = null;
      if (context.leaders.leader(shard) !== undefined) this.#leaderlessSince.delete(shard);
    });
    context.state.onLeadershipChange(() => {
      this.#seen.clear();
      this.#full.clear();
    });
  }

  /** True if something has changed that no plan has seen. */
  get owesPlan(): boolean {
    return this.#idle === null && this.#context.state.membership !== null;
  }

  /** Makes the next changes. Only the meta leader calls this. */
  async round(): Promise<void> {
    const { clock, state, token } = this.#context;
    const { membership } = state;
    if (membership === null) return;
    const nodes = this.#nodes((id) => this.#health(id));
    const change = await this.#plan(nodes);
    const stamp = { token: token(), time: clock.wallTime() };
    if (change !== undefined) await this.#submit({ ...change, ...stamp });
    this.#watchDisks();
    await this.#arrangeMeta(membership, nodes);
  }

  /** True when nothing moves or is filled, and nothing will move while the same nodes are up. */
  isSettled(): boolean {
    const { state } = this.#context;
    if (fillingNodes(this.#context).length > 0) return false;
    if (state.membership === null) return true;
    const nodes = this.#nodes((id) => (this.#isUp(id) ? 'up' : 'down'));
    const voters = this.#voters();
    const hasMajority = majorityCheck(this.#context);
    const willBeLed = (shard: ShardId): boolean => this.#watchElection(shard, hasMajority(shard));
    return (
      state.replicaMoves().length === 0 &&
      nextChange({ ...this.#facts(nodes), isLed: willBeLed }) === undefined &&
      this.#hasWantedMembers() &&
      isSameSet(voters, chooseVoters(nodes, voters, state.placedTopics()))
    );
  }

  /** Times a partition's election. Returns true if it has a leader, or can still be expected to. */
  #watchElection(shard: ShardId, hasMajority: boolean): boolean {
    const { clock, leaders } = this.#context;
    if (!hasMajority || leaders.leader(shard) !== undefined) {
      this.#leaderlessSince.delete(shard);
      return hasMajority;
    }
    const since = this.#leaderlessSince.get(shard) ?? clock.now();
    this.#leaderlessSince.set(shard, since);
    return clock.now() - since <= ELECTION_MILLISECONDS_MAX;
  }

  /** Asks the targets of moves, and the nodes that were full, whether they have room. */
  #watchDisks(): void {
    const { ask, clock, state } = this.#context;
    for (const node of new Set([...this.#full, ...state.replicaMoves().map(({ to }) => to)])) {
      ask(node, { type: 'room' }, clock.now() + CALL_MILLISECONDS).then(
        ({ done }) => (done ? this.#full.delete(node) : this.#full.add(node)),
        () => this.#full.delete(node),
      );
    }
  }

  async #arrangeMeta({ version, members }: Membership, nodes: readonly PlannedNode[]): Promise<void> {
    const { ask, clock, node, state } = this.#context;
    const voters = chooseVoters(nodes, this.#voters(), state.placedTopics());
    if (members.some(({ id, votes }) => votes !== voters.includes(id))) {
      return this.#submit({ type: 'setMetaVoters', version, voters });
    }
    const empty = members.find((one) => one.state === 'leaving' && !one.votes && !state.hasReplicas(one.id));
    const wanted = wantedMembers(state, META_SHARD);
    if (wanted === null || (empty === undefined && this.#hasWantedMembers())) return;
    const question = { type: 'converge', shard: META_SHARD, ...wanted } as const;
    const { done } = await ask(node, question, clock.now() + CALL_MILLISECONDS);
    if (done && empty !== undefined) await this.#submit({ type: 'forgetNode', version, node: empty.id });
  }

  async #plan(nodes: readonly PlannedNode[]): Promise<PlannedChange | undefined> {
    const { clock } = this.#context;
    const key = this.#keyOf(nodes);
    if (this.#idle?.key === key) return undefined;
    this.#idle = null;
    if (this.#rest.key === key && clock.now() < this.#rest.until) return undefined;
    const facts = this.#facts(nodes);
    // Set before the first step, so that a change between two steps ends it.
    const idle = { key, dependsOnLeaders: facts.moving.size > 0 };
    this.#idle = idle;
    const isLed = (shard: ShardId): boolean => {
      const hasLeader = facts.isLed(shard);
      idle.dependsOnLeaders ||= !hasLeader;
      return hasLeader;
    };
    const change = await timeSlices(clock, 'upkeep').run(planInSteps({ ...facts, isLed }));
    if (change !== undefined) this.#idle = null;
    else if (facts.moving.size === 0)
      this.#rest = { key, until: clock.now() + facts.topics.length * REST_MILLISECONDS_PER_TOPIC };
    return change;
  }

  #keyOf(nodes: readonly PlannedNode[]): string {
    return JSON.stringify([nodes, this.#context.state.replicaMoves().map(({ id }) => id)]);
  }

  #facts(nodes: readonly PlannedNode[]): PlanFacts {
    const { leaders, state } = this.#context;
    return {
      nodes,
      topics: state.placedTopics(),
      moving: new Map(state.replicaMoves().map(({ shard, to }) => [shard, to])),
      isLed: (shard) => leaders.leader(shard) !== undefined,
    };
  }

  #hasWantedMembers(): boolean {
    const { shard: metaShard, state } = this.#context;
    const found = metaShard()?.status().configuration;
    return found !== undefined && hasMembers(found, wantedMembers(state, META_SHARD));
  }

  /** The nodes that vote in the meta shard now. */
  #voters(): readonly NodeId[] {
    const { shard: metaShard, state } = this.#context;
    return (metaShard()?.status().configuration.voters ?? []).flatMap(
      (replica) => state.metaNode(replica) ?? [],
    );
  }

  #nodes(healthOf: (node: NodeId) => PlannedNode['health']): readonly PlannedNode[] {
    const { leaders, node, state } = this.#context;
    return (state.membership?.members ?? []).map((member) => {
      const { machine, zone } = state.node(member.id) ?? {};
      return {
        id: member.id,
        machine,
        zone,
        isActive: member.state === 'active',
        health: healthOf(member.id),
        isFull: this.#full.has(member.id) && leaders.leader(META_SHARD)?.node === node,
      };
    });
  }

  #isUp(node: NodeId): boolean {
    return this.#context.alive(node) && this.#context.state.node(node) !== undefined;
  }

  #health(node: NodeId): PlannedNode['health'] {
    const now = this.#context.clock.now();
    const isUp = this.#isUp(node);
    const known = this.#seen.get(node);
    const since = known?.isUp === isUp ? known.since : now;
    this.#seen.set(node, { isUp, since });
    if (now - since < (isUp ? UP_MILLISECONDS : DOWN_MILLISECONDS)) return 'unsure';
    return isUp ? 'up' : 'down';
  }

  async #submit(command: MetaCommand): Promise<void> {
    const { clock, onEvent, submit } = this.#context;
    await submit(command, clock.now() + CALL_MILLISECONDS);
    onEvent(`placement changes: ${JSON.stringify({ ...command, token: undefined, time: undefined })}`);
  }
}
