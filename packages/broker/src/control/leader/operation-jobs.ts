/**
 * What each kind of operation waits for. To add a kind, write its record in model.ts, a command
 * that begins it, its jobs here, and in `endOperation` what changes at its end.
 */

import { META_SHARD, type NodeId, type ShardId } from '@seriatim/multiraft';
import { RefusalError, SUBSCRIPTION_START_EARLIEST } from '@seriatim/protocol';
import { routeOf, type TopicId } from '../../contracts/cluster.ts';
import type { GroupRoute, IdGap, SealedGroups } from '../../contracts/move.ts';
import type { StartPosition } from '../../contracts/subscription.ts';
import { wantedMembers } from '../../meta/membership.ts';
import {
  type MoveGroupsOperation,
  type Operation,
  placedPartitions,
  type ReplaceReplicasOperation,
  type SubscriptionOperation,
} from '../../meta/model.ts';
import type { ControlContext } from '../context.ts';
import type { AgentQuestion } from '../member/node-agent.ts';
import type { OperationJob } from './operation-driver.ts';

type Context = Pick<
  ControlContext,
  'clock' | 'state' | 'leaders' | 'administration' | 'submit' | 'ask' | 'alive'
>;

/**
 * Groups that move together. More would be faster, but nobody can send to any of them before the
 * last one has moved.
 */
const MOVED_AT_ONCE = 50;

/** The beginning of a partition. A `drop` ignores its start and names this one. */
const BEGINNING: StartPosition = { kind: SUBSCRIPTION_START_EARLIEST, offset: 0, time: 0 };

/** Lists the jobs of operations. An operation ends when all of its jobs are done. */
export class OperationJobs {
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
  }

  /** All jobs of a running operation. */
  of(operation: Operation): readonly OperationJob[] {
    const { leaders } = this.#context;
    switch (operation.kind) {
      case 'createTopic':
        return this.#ofPartitions(operation.topic, async (shard) => leaders.leader(shard) !== undefined);
      case 'growTopic': {
        const { topic, partitions } = operation;
        const adding = this.#context.state.topicById(topic)?.adding ?? [];
        return adding
          .filter(({ partition }) => partition < partitions)
          .map(({ shard }) => this.#ofShard(shard, (deadline) => this.#prepare(topic, shard, deadline)));
      }
      case 'sendEmits': {
        const { administration, state } = this.#context;
        const partitions = state.placedTopics().find(({ id }) => id === operation.topic)?.partitions ?? [];
        return partitions.map(({ shard }) =>
          this.#ofShard(
            shard,
            async (deadline) => (await administration.at(shard).outboxesStatus(deadline)).isDone,
          ),
        );
      }
      case 'deleteTopic': {
        const question = { type: 'holds', shards: operation.shards } as const;
        const members = operation.nodes.filter((node) => this.#context.state.node(node) !== undefined);
        return members.map((node) => ({
          id: node,
          asks: node,
          run: (deadline) => this.#ask(node, question, deadline),
        }));
      }
      case 'replaceReplicas':
        return operation.replacements
          .filter(({ done }) => !done)
          .map(({ shard }) => this.#ofShard(shard, (deadline) => this.#replace(operation, shard, deadline)));
      case 'moveReplica':
        return [this.#ofShard(operation.shard, (deadline) => this.#converge(operation.shard, deadline))];
      case 'createSubscription':
      case 'resetSubscription':
      case 'deleteSubscription':
        return this.#ofPartitions(operation.topic, (shard, deadline) =>
          this.#position(operation, shard, deadline),
        );
      case 'moveGroups': {
        const shard = this.#shardOf(operation.topic, operation.to);
        return shard === undefined
          ? []
          : [this.#ofShard(shard, (deadline) => this.#move(operation.id, deadline))];
      }
    }
  }

  /** Says what keeps a running operation from going on, a sentence each. */
  hindrances(operation: Operation): readonly string[] {
    const asked: Pick<OperationJob, 'id' | 'asks'>[] = [...this.of(operation)];
    if (operation.kind === 'moveGroups') {
      // The job of a move also asks the partitions that the groups leave.
      for (const shard of this.#routesOf(operation.topic, operation.groups).keys())
        if (shard !== undefined) asked.push({ id: shard, asks: this.#context.leaders.leader(shard)?.node });
    }
    if (operation.kind === 'moveReplica') {
      const replicas = this.#context.state.shardOwner(operation.shard)?.partition.replicas ?? [];
      asked.push(...replicas.map(({ node }) => ({ id: operation.shard, asks: node })));
    }
    const hindrances = asked.flatMap(({ id, asks }) => {
      if (asks === undefined) return [`${this.#nameOf(id as ShardId)} has no leader`];
      return this.#context.alive(asks) ? [] : [`node ${asks} does not answer`];
    });
    return [...new Set(hindrances)];
  }

  #nameOf(shard: ShardId): string {
    const owner = this.#context.state.shardOwner(shard);
    if (owner === undefined) return shard === META_SHARD ? 'the meta shard' : `shard ${shard}`;
    return `partition ${owner.partition.partition} of topic "${owner.topic.name}"`;
  }

  #ofShard(shard: ShardId, run: OperationJob['run']): OperationJob {
    return { id: shard, asks: this.#context.leaders.leader(shard)?.node, run };
  }

  #ofPartitions(
    topic: TopicId,
    run: (shard: ShardId, deadline: number) => Promise<boolean>,
  ): readonly OperationJob[] {
    const known = this.#context.state.topicById(topic);
    const partitions = known === undefined ? [] : placedPartitions(known);
    return partitions.map(({ shard }) => this.#ofShard(shard, (deadline) => run(shard, deadline)));
  }

  /**
   * Waits for the leader of an added partition, and pins the topic's subscriptions at its
   * beginning, because every message there will be newer than they are. A subscription that is
   * created or reset from now on pins itself there too. The first pin of a generation holds.
   */
  async #prepare(topic: TopicId, shard: ShardId, deadline: number): Promise<boolean> {
    const { administration, leaders, state } = this.#context;
    if (leaders.leader(shard) === undefined) return false;
    for (const { id: subscription, generation } of state.subscriptions(topic)) {
      const pin = { type: 'pin', operation: 0, subscription, generation, start: BEGINNING } as const;
      await administration.at(shard).changePosition(pin, deadline);
    }
    return true;
  }

  async #position(
    { id: operation, kind, subscription, generation }: SubscriptionOperation,
    shard: ShardId,
    deadline: number,
  ): Promise<true> {
    const { administration, state } = this.#context;
    const start = state.subscriptionById(subscription)?.start ?? BEGINNING;
    const step =
      kind === 'deleteSubscription'
        ? ({ type: 'drop', operation, subscription, generation, start: BEGINNING } as const)
        : ({ type: 'pin', operation, subscription, generation, start } as const);
    await administration.at(shard).changePosition(step, deadline);
    return true;
  }

  #shardOf(topic: TopicId, partition: number): ShardId | undefined {
    return this.#context.state.topicById(topic)?.partitions[partition]?.shard;
  }

  /**
   * Moves the operation's groups, some of each partition at a time. A partition that can't be asked
   * keeps only its own groups waiting. The groups that wait are left for the next run.
   */
  async #move(id: number, deadline: number): Promise<boolean> {
    const { clock, state, submit } = this.#context;
    const waiting = new Map<string, unknown>();
    for (;;) {
      const operation = state.operation(id);
      // The operation ends by itself when its topic is deleted.
      if (operation?.kind !== 'moveGroups' || operation.state !== 'running') return true;
      if (operation.groups.length === 0) return true;
      const ready = operation.groups.filter((group) => !waiting.has(group));
      if (ready.length === 0) throw errorToReport(waiting);
      let isStale = false;
      for (const [shard, routes] of this.#routesOf(operation.topic, ready)) {
        try {
          await this.#moveFrom(shard, operation, routes.slice(0, MOVED_AT_ONCE), waiting, deadline);
        } catch (error) {
          isStale ||= error instanceof RefusalError && error.code === 'STALE_ROUTE';
          for (const { group } of routes) waiting.set(group, error);
        }
      }
      if (isStale) {
        await submit({ type: 'renewMove', operation: id }, deadline);
        return false;
      }
      if (clock.now() < deadline) continue;
      if (waiting.size > 0) throw errorToReport(waiting);
      return false;
    }
  }

  /**
   * Moves groups of one partition: it seals them, the new one installs them, then their routes
   * change. Between the first and the last step, nobody can send to them. So the new partition has
   * to answer before the first one. `shard`: undefined for groups that have no route any more.
   * It adds the groups that must wait to `waiting`, each with the reason.
   */
  async #moveFrom(
    shard: ShardId | undefined,
    move: MoveGroupsOperation,
    routes: readonly GroupRoute[],
    waiting: Map<string, unknown>,
    deadline: number,
  ): Promise<void> {
    const { id: operation, topic, to, routeEpoch } = move;
    const { administration, submit } = this.#context;
    const target = this.#shardOf(topic, to);
    let groups: readonly string[] = routes.map(({ group }) => group);
    if (shard !== undefined && target !== undefined) {
      const newer = routes.find((route) => route.routeEpoch > routeEpoch);
      if (newer !== undefined) throw new RefusalError('STALE_ROUTE', `"${newer.group}" began again`);
      await administration.at(target).remainders(null, [], deadline);
      let sealed: SealedGroups;
      try {
        sealed = await administration.at(shard).seal(routes, deadline);
      } catch (error) {
        if (!isOverloaded(error)) throw error;
        for (const group of groups) waiting.set(group, error);
        return;
      }
      const gaps = await administration.at(target).install(routeEpoch, sealed, deadline);
      for (const gap of gaps) await this.#fill(gap, shard, target, routeEpoch, deadline);
      groups = sealed.groups;
    }
    await submit({ type: 'groupsMoved', operation, routeEpoch, groups }, deadline);
    // These groups must wait, or their ids or records did not fit into the seal.
    const left = routes.filter(({ group }) => !groups.includes(group));
    if (left.length > 0) await this.#moveFrom(shard, move, left, waiting, deadline);
  }

  /** Carries ids piece by piece. After a failure, the next installation tells where to resume. */
  async #fill(gap: IdGap, from: ShardId, to: ShardId, routeEpoch: number, deadline: number): Promise<void> {
    const { administration } = this.#context;
    for (let rest: IdGap | null = gap; rest !== null; ) {
      const piece = await administration.at(from).idPiece(rest, deadline);
      rest = await administration.at(to).installIds(routeEpoch, piece, deadline);
    }
  }

  /** The groups' routes by the shard that they lead to; undefined: they have none. */
  #routesOf(
    topic: TopicId,
    groups: readonly string[],
  ): ReadonlyMap<ShardId | undefined, readonly GroupRoute[]> {
    const { state } = this.#context;
    const found = new Map<ShardId | undefined, GroupRoute[]>();
    for (const group of groups) {
      const route = routeOf(state, topic, group);
      const shard = route === undefined ? undefined : this.#shardOf(topic, route.partition);
      const routes = found.get(shard) ?? [];
      found.set(shard, routes);
      routes.push({ group, routeEpoch: route?.epoch ?? 0 });
    }
    return found;
  }

  /** Notes when the new replica has taken the place of the lost one. */
  async #replace(
    { id: operation }: ReplaceReplicasOperation,
    shard: ShardId,
    deadline: number,
  ): Promise<boolean> {
    const { clock, submit } = this.#context;
    if (!(await this.#converge(shard, deadline))) return false;
    await submit({ type: 'replicaReplaced', operation, shard, time: clock.wallTime() }, deadline);
    return true;
  }

  /** Brings the shard's members one step closer to the placement; true when they are as placed. */
  async #converge(shard: ShardId, deadline: number): Promise<boolean> {
    const { leaders, state } = this.#context;
    const members = wantedMembers(state, shard);
    // A partition that is deleted or lost has no members: nothing is left to do.
    if (members === null || members.voters.length === 0) return true;
    return this.#ask(leaders.leader(shard)?.node, { type: 'converge', shard, ...members }, deadline);
  }

  /** Whether the node says that nothing is left to do; false also while it can't be asked. */
  async #ask(node: NodeId | undefined, question: AgentQuestion, deadline: number): Promise<boolean> {
    if (node === undefined || !this.#context.alive(node)) return false;
    return (await this.#context.ask(node, question, deadline)).done;
  }
}

/** OVERLOADED only says that groups have to wait, so the first other error comes before it. */
function errorToReport(waiting: ReadonlyMap<string, unknown>): unknown {
  const errors = [...waiting.values()];
  return errors.find((error) => !isOverloaded(error)) ?? errors[0];
}

function isOverloaded(error: unknown): boolean {
  return error instanceof RefusalError && error.code === 'OVERLOADED';
}
