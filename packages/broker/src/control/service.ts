/**
 * Wires the folder `control` of a node. The node first does the following, in this order:
 * 1. open the disk;
 * 2. {@link formCluster};
 * 3. store cluster id, boot number and losses durably;
 * 4. open the peer links;
 * 5. after `lostIdentity`: {@link askReplacement} and {@link MetaState.tellMembers};
 * 6. open the meta shard with {@link firstMetaConfiguration}, or with an empty one after
 *    `lostIdentity`. {@link MetaState.metaNode} locates its replicas.
 */

import { META_SHARD, type NodeId, type Shard, type ShardId } from '@seriatim/multiraft';
import type { ReplicaId } from '@seriatim/raft';
import { gatheringNode, type OldRoute, type TopicId } from '../contracts/cluster.ts';
import type { FindSleeping } from '../contracts/sleep.ts';
import { groupColumns } from '../meta/command-codec.ts';
import { FEATURE_LEVEL, isBelowFloor } from '../meta/levels.ts';
import { memberOf, wantedMembers } from '../meta/membership.ts';
import { type NodeRecord, placedPartitions } from '../meta/model.ts';
import type { MetaState } from '../meta/state.ts';
import { MetaAccessAdmin } from './admin/access.ts';
import { MetaNodeAdmin } from './admin/nodes.ts';
import { OperationAdmin } from './admin/operations.ts';
import { MetaSubscriptionAdmin } from './admin/subscriptions.ts';
import { MetaAdmin } from './admin/topics.ts';
import { AttemptFences } from './attempt-fences.ts';
import { AwakeGroups } from './awake-groups.ts';
import { MetaCatchUp } from './catch-up.ts';
import { MetaClient, type Proposing } from './client.ts';
import type { ControlContext } from './context.ts';
import { raiseToFloor } from './earlier/gate.ts';
import { Controller } from './leader/controller.ts';
import { driveMissedDeletions } from './leader/missed-deletions.ts';
import { NodeBalancer } from './leader/node-balancer.ts';
import { OperationDriver } from './leader/operation-driver.ts';
import { OperationJobs } from './leader/operation-jobs.ts';
import { driveRepairs } from './leader/repair-driver.ts';
import { TrafficBalancer } from './leader/traffic-balancer.ts';
import { campaignFirst } from './member/first-campaign.ts';
import { NodeAgent, type NodeAgentOptions } from './member/node-agent.ts';
import {
  type OpenReplica,
  PlacementWatcher,
  type PlacementWatcherOptions,
} from './member/placement-watcher.ts';
import { registerNode } from './member/registration.ts';
import { TopicGatherer } from './member/topic-gatherer.ts';
import { MetaLeader } from './meta-leader.ts';
import { MetaWaits } from './meta-waits.ts';
import { RouteAssigner } from './route-assigner.ts';
import { Router } from './router.ts';

/** What removing routes may take. */
const REMOVE_MILLISECONDS = 5_000;

/** What `control` needs of its node. `state` is the machine of the local meta replica. */
export interface MetaServiceOptions
  extends Omit<ControlContext, 'leader' | 'shard' | 'submit' | 'submitChecked' | 'ask' | 'waits' | 'catchUp'>,
    Pick<
      NodeAgentOptions,
      | 'shard'
      | 'highWatermark'
      | 'diskHasRoom'
      | 'diskLevel'
      | 'isReplaying'
      | 'awaitsRepair'
      | 'repairedSegments'
    >,
    Omit<PlacementWatcherOptions, 'isCurrent' | 'onFailure'> {
  readonly findSleeping: FindSleeping;
  /** How this node is to be registered. */
  readonly registration: Omit<NodeRecord, 'id' | 'featureLevel' | 'bootNumber'>;
  /** A simulation lets the node register with the feature level of the previous release. */
  readonly olderLevel?: number | undefined;
}

function isMember(shard: Shard | undefined, replica: ReplicaId, state: MetaState): boolean {
  if (shard === undefined) return false;
  const { configuration, awaitsImage } = shard.status();
  if (awaitsImage) return false;
  const isVoter = wantedMembers(state, shard.id)?.voters.includes(replica) === true;
  const members = isVoter ? configuration.voters : configuration.learners;
  return configuration.outgoing.length === 0 && members.includes(replica);
}

type MetaActions = Pick<MetaService, 'admin' | 'subscriptions' | 'operations' | 'access' | 'nodes'> &
  Pick<ControlContext, 'submitChecked'>;

/** Creates the parts of `control`, and starts and stops them. */
export class MetaService {
  readonly context: ControlContext;
  readonly fences: AttemptFences;
  readonly router: Router;
  readonly assigner: RouteAssigner;
  readonly awakeGroups: AwakeGroups;
  readonly admin: MetaAdmin;
  readonly subscriptions: MetaSubscriptionAdmin;
  readonly operations: OperationAdmin;
  readonly access: MetaAccessAdmin;
  readonly nodes: MetaNodeAdmin;
  /** The parts that change the meta state, for the call of one client. They keep no state. */
  readonly actions: (proposing?: Proposing) => MetaActions;
  readonly watcher: PlacementWatcher;
  readonly driver: OperationDriver;
  readonly #options: MetaServiceOptions;
  readonly #client: MetaClient;
  readonly #controller: Controller;
  readonly #stopping = new AbortController();
  #running: Promise<unknown> = Promise.resolve();

  constructor(options: MetaServiceOptions) {
    const { leaders, state } = options;
    this.#options = options;
    const access = {
      ...options,
      leader: new MetaLeader(state, leaders),
      shard: () => options.shard(META_SHARD),
    };
    const client = new MetaClient(access);
    this.#client = client;
    const current = new MetaCatchUp(access);
    const catchUp = current.catchUp.bind(current);
    this.watcher = this.#newWatcher();
    const holds = (id: ShardId): boolean => this.watcher.holds(id);
    const leavingNode = (shard: ShardId, replica: ReplicaId): NodeId | undefined =>
      state.shardOwner(shard)?.partition.leaving?.find((one) => one.replica === replica)?.node;
    const gatherer = new TopicGatherer(options);
    const agent = new NodeAgent({
      ...options,
      leavingNode,
      gather: (order) => gatherer.look(order),
      isRemoved: (node) => memberOf(state.membership, node)?.state === 'leaving',
      catchUp,
      holds,
      wanted: (id) => wantedMembers(state, id),
    });
    const context: ControlContext = {
      ...access,
      catchUp,
      submit: client.submit.bind(client),
      submitChecked: client.submitChecked.bind(client),
      ask: agent.ask.bind(agent),
      waits: new MetaWaits(options),
    };
    this.context = context;
    const jobs = new OperationJobs(context);
    this.fences = new AttemptFences(context, this.#stopping.signal);
    this.router = new Router(state);
    this.awakeGroups = new AwakeGroups(context);
    this.assigner = new RouteAssigner({
      ...context,
      awakeGroups: this.awakeGroups,
      findSleeping: options.findSleeping,
      leadsAll: (topic) => this.#leadsAll(topic),
    });
    this.driver = new OperationDriver({ ...context, jobsOf: jobs.of.bind(jobs) });
    const traffic = new TrafficBalancer(context);
    const nodes = new NodeBalancer(context);
    this.actions = (proposing) => {
      const own: ControlContext = {
        ...context,
        submitChecked: (command, deadline) => client.submitChecked(command, deadline, proposing),
      };
      return {
        submitChecked: own.submitChecked,
        admin: new MetaAdmin(own),
        subscriptions: new MetaSubscriptionAdmin(own),
        operations: new OperationAdmin({ ...own, jobs, assigner: this.assigner }),
        access: new MetaAccessAdmin(own),
        nodes: new MetaNodeAdmin(own, () => nodes.isSettled()),
      };
    };
    const actions = this.actions();
    this.admin = actions.admin;
    this.subscriptions = actions.subscriptions;
    this.operations = actions.operations;
    this.access = actions.access;
    this.nodes = actions.nodes;
    this.#controller = new Controller({ ...context, traffic, nodes });
  }

  #leadsAll(topic: TopicId): boolean {
    const { leaders, node, state } = this.#options;
    const view = state.topicById(topic);
    return view !== undefined && gatheringNode(leaders, view) === node;
  }

  #newWatcher(): PlacementWatcher {
    const { onEvent } = this.#options;
    return new PlacementWatcher({
      ...this.#options,
      isCurrent: () => this.isRegistered,
      onFailure: (id, error) => onEvent(`replica of shard ${id}: ${String(error)}; it is tried again`),
    });
  }

  /**
   * Registers the node, opens its replicas, and does the work of the meta leader while it leads.
   * Call it once the local replica of the meta shard is open. `open` comes only now, because a
   * replica uses this service.
   */
  start(open: OpenReplica): void {
    const { bootNumber, clock, found, node, registration, shard, state } = this.#options;
    const { signal } = this.#stopping;
    this.watcher.start(async (replica) => {
      await open(replica);
      const id = replica.partition.shard;
      const isNew = !found.has(id) && replica.initial.voters.length > 0;
      if (isNew) campaignFirst(this.#options, id, replica.place, () => shard(id));
    });
    const restoredAt = state.isRestored ? clock.wallTime() : undefined;
    const featureLevel = this.#options.olderLevel ?? FEATURE_LEVEL;
    const record = { id: node, ...registration, bootNumber, featureLevel, restoredAt };
    driveRepairs(this.context, signal);
    driveMissedDeletions(this.context, signal);
    this.#running = Promise.all([
      registerNode(this.context, record, signal).then(() => raiseToFloor(this.context, signal)),
      this.#controller.run(signal),
      this.driver.run(signal),
    ]);
  }

  /** True when this node is registered, has passed the gate, and has opened all its replicas. */
  get ready(): boolean {
    return this.isRegistered && !isBelowFloor(this.#options.state) && this.watcher.missing() === 0;
  }

  /** True when this start of the node is registered. Its meta state has then caught up. */
  get isRegistered(): boolean {
    const { bootNumber, node, state } = this.#options;
    return state.node(node)?.bootNumber === bootNumber;
  }

  /**
   * True when every replica placed on this node is a member of its shard, as its own log says. A
   * new replica becomes a member only after it has caught up. So the node then has everything again
   * that it had lost.
   */
  get isWhole(): boolean {
    const { metaReplica, node, shard, state } = this.#options;
    const isReplacing = state
      .operations()
      .some((one) => one.kind === 'replaceReplicas' && one.node === node && one.state === 'running');
    if (isReplacing || !this.ready || !isMember(shard(META_SHARD), metaReplica, state)) return false;
    for (const topic of state.placedTopics()) {
      for (const { shard: id, replicas } of placedPartitions(topic)) {
        const own = replicas.find((placed) => placed.node === node);
        if (own !== undefined && !isMember(shard(id), own.replica, state)) return false;
      }
    }
    return true;
  }

  /**
   * True when data that was set aside can't be the last copy of anything. That data may belong to a
   * replica that was leaving this node, so every partition must have a leader.
   */
  get needsNoOldData(): boolean {
    const { leaders, state } = this.#options;
    const partitions = state.placedTopics().flatMap(placedPartitions);
    return (
      this.isWhole &&
      partitions.every(({ shard, leaving }) => leaving === undefined && leaders.leader(shard) !== undefined)
    );
  }

  /** Removes routes to a partition; see NodeServices.removeRoutes. Rejects as `submit` does. */
  async removeRoutes(
    topic: TopicId,
    routes: readonly OldRoute[],
    partition: number,
    sleepIndex: number,
  ): Promise<void> {
    const names = routes.map(({ name }) => name);
    const epochs = routes.map(({ epoch }) => epoch);
    const deadline = this.#options.clock.now() + REMOVE_MILLISECONDS;
    if (sleepIndex > 0) {
      const topics = [groupColumns(topic, names)];
      await this.#client.submit({ type: 'sleepRoutes', topics, epochs, partition, sleepIndex }, deadline);
    } else {
      const groups = names.map((name) => Buffer.from(name).toString('utf8'));
      await this.#client.submit({ type: 'removeRoutes', topic, groups, epochs }, deadline);
    }
  }

  /** Ends all of it; replicas stay open. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#client.stop();
    await Promise.all([this.#running, this.watcher.stop()]);
  }
}
