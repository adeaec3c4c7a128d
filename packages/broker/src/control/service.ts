/**
 * Wires the meta room of a node. The node first does the following, in this order:
 * 1. open the disk;
 * 2. {@link formCluster};
 * 3. store cluster id, boot number and losses durably;
 * 4. open the peer links;
 * 5. after `lostIdentity`: {@link askReplacement} and {@link MetaState.tellMembers};
 * 6. open the meta shard with {@link firstMetaConfiguration}, or with an empty one after
 *    `lostIdentity`. {@link MetaState.metaNode} locates its replicas.
 */

import { type Clock, META_SHARD, type NodeId, type Shard, type ShardId } from '@seriatim/multiraft';
import type { ReplicaId } from '@seriatim/raft';
import type { LeaderDirectory, OldRoute, PeerCalls, TopicId } from '../contracts/cluster.ts';
import type { AdministrationCaller } from '../contracts/subscription.ts';
import { wantedMembers } from '../meta/membership.ts';
import { FEATURE_LEVEL, type NodeRecord, placedPartitions } from '../meta/model.ts';
import type { MetaState } from '../meta/state.ts';
import { MetaAccessAdmin } from './admin/access.ts';
import { MetaNodeAdmin } from './admin/nodes.ts';
import { OperationAdmin } from './admin/operations.ts';
import { MetaSubscriptionAdmin } from './admin/subscriptions.ts';
import { MetaAdmin } from './admin/topics.ts';
import { MetaCatchUp } from './catch-up.ts';
import { MetaClient } from './client.ts';
import { Controller } from './leader/controller.ts';
import { NodeBalancer } from './leader/node-balancer.ts';
import { OperationDriver } from './leader/operation-driver.ts';
import { OperationSteps } from './leader/operation-steps.ts';
import { driveRepairs } from './leader/repair-driver.ts';
import { TrafficBalancer } from './leader/traffic-balancer.ts';
import { campaignFirst } from './member/first-campaign.ts';
import { type AskAgent, NodeAgent } from './member/node-agent.ts';
import { type LocalReplica, PlacementWatcher } from './member/placement-watcher.ts';
import { registerNode } from './member/registration.ts';
import { MetaLeader } from './meta-leader.ts';
import { GatheringRouteAssigner } from './route-assigner.ts';
import { Router } from './router.ts';

/** What removing routes may take. */
const REMOVE_MILLISECONDS = 5_000;

/** What the meta room needs of its node. */
export interface MetaServiceOptions {
  readonly node: NodeId;
  readonly clock: Clock;
  readonly calls: PeerCalls;
  readonly leaders: LeaderDirectory;
  /** How operations on subscriptions reach the partitions. */
  readonly administration: AdministrationCaller;
  /** The state machine that the local replica of {@link META_SHARD} was or will be opened with. */
  readonly state: MetaState;
  /** The local replica of a shard, the meta shard's included. */
  readonly shard: (id: ShardId) => Shard | undefined;
  /** The first offset that the local replica of a partition has not applied. */
  readonly highWatermark: (id: ShardId) => number;
  readonly diskHasRoom: () => boolean;
  /** Replica id of this node in the meta shard. */
  readonly metaReplica: ReplicaId;
  readonly cluster: { readonly id: string; readonly nodes: readonly NodeId[] };
  /** How this node is to be registered. */
  readonly registration: Omit<NodeRecord, 'id' | 'featureLevel'>;
  /** Shards found on disk, with the replica that wrote them. */
  readonly found: ReadonlyMap<ShardId, ReplicaId>;
  readonly open: (replica: LocalReplica) => Promise<void>;
  readonly close: (shard: ShardId) => Promise<void>;
  readonly remove: (shard: ShardId) => Promise<void>;
  /** See {@link PlacementWatcher}: the node must start over. */
  readonly onReplaced: () => void;
  /** True while a peer's process answers; not asked about this node. */
  readonly peerUp: (node: NodeId) => boolean;
  /** The members of the newest membership that this node has heard of. */
  readonly knownNodes: () => readonly NodeId[];
  /** A random word. */
  readonly token: () => string;
  /** One line for the log. */
  readonly onEvent: (event: string) => void;
}

function isMember(shard: Shard | undefined, replica: ReplicaId, state: MetaState): boolean {
  if (shard === undefined) return false;
  const { configuration, awaitsImage } = shard.status();
  if (awaitsImage) return false;
  const isVoter = wantedMembers(state, shard.id)?.voters.includes(replica) === true;
  const members = isVoter ? configuration.voters : configuration.learners;
  return configuration.outgoing.length === 0 && members.includes(replica);
}

/** Creates the parts of the meta room, and starts and stops them. */
export class MetaService {
  readonly client: MetaClient;
  readonly current: MetaCatchUp;
  readonly router: Router;
  readonly assigner: GatheringRouteAssigner;
  readonly admin: MetaAdmin;
  readonly subscriptions: MetaSubscriptionAdmin;
  readonly operations: OperationAdmin;
  readonly access: MetaAccessAdmin;
  readonly nodes: MetaNodeAdmin;
  readonly watcher: PlacementWatcher;
  readonly ask: AskAgent;
  readonly #options: MetaServiceOptions;
  readonly #controller: Controller;
  readonly #driver: OperationDriver;
  readonly #stopping = new AbortController();
  #running: Promise<unknown> = Promise.resolve();

  constructor(options: MetaServiceOptions) {
    const { node, clock, calls, leaders, state, shard, token, onEvent } = options;
    this.#options = options;
    const leader = new MetaLeader(state, leaders);
    const metaShard = (): Shard | undefined => shard(META_SHARD);
    const client = new MetaClient({ node, clock, state, leader, calls, shard: metaShard });
    this.current = new MetaCatchUp({ node, clock, state, leader, calls, shard: metaShard });
    const catchUp = this.current.catchUp.bind(this.current);
    const watcher = this.#newWatcher();
    const agent = new NodeAgent({
      ...options,
      catchUp,
      holds: (id) => watcher.holds(id),
      wanted: (id) => wantedMembers(state, id),
    });
    const submit = client.submit.bind(client);
    const submitChecked = client.submitChecked.bind(client);
    const ask = agent.ask.bind(agent);
    const alive = (id: NodeId): boolean => id === node || options.peerUp(id);
    const { administration, cluster } = options;
    const steps = new OperationSteps({ clock, state, leaders, administration, submit, ask, alive });
    this.client = client;
    this.ask = ask;
    this.watcher = watcher;
    this.router = new Router(state);
    this.assigner = new GatheringRouteAssigner({ clock, view: state, submit });
    this.admin = new MetaAdmin({
      clock,
      leaders,
      token,
      view: state,
      submit: submitChecked,
      nodesConfigured: () =>
        state.membership?.members.filter((one) => one.state === 'active').length || cluster.nodes.length,
      peerUp: alive,
    });
    this.subscriptions = new MetaSubscriptionAdmin({ clock, state, token, submit: submitChecked });
    this.operations = new OperationAdmin({ clock, state, steps, token, submit: submitChecked });
    const { bootNumber } = options.registration;
    this.access = new MetaAccessAdmin({ node, bootNumber, clock, state, token, submit: submitChecked });
    const stepsOf = steps.of.bind(steps);
    this.#driver = new OperationDriver({ clock, state, leaders, submit, stepsOf, onEvent });
    const traffic = new TrafficBalancer({ clock, state, administration, submit, token, onEvent });
    const nodes = new NodeBalancer({ ...options, metaShard, submit, ask, alive });
    const isSettled = nodes.isSettled.bind(nodes);
    this.nodes = new MetaNodeAdmin({ ...options, submit: submitChecked, ask, alive, catchUp, isSettled });
    this.#controller = new Controller({ ...options, submit, ask, alive, traffic, nodes });
  }

  #newWatcher(): PlacementWatcher {
    const { clock, found, leaders, onEvent, open, shard, state } = this.#options;
    return new PlacementWatcher({
      ...this.#options,
      source: state,
      isCurrent: () => this.#isRegistered,
      open: async (replica) => {
        await open(replica);
        const id = replica.partition.shard;
        const isNew = !found.has(id) && replica.initial.voters.length > 0;
        if (replica.preferred && isNew) campaignFirst(clock, leaders, id, () => shard(id));
      },
      onFailure: (id, error) => onEvent(`replica of shard ${id}: ${String(error)}; it is tried again`),
    });
  }

  /**
   * Registers the node, opens its replicas, and does the work of the meta leader while it leads.
   * Call it once the local replica of the meta shard is open.
   */
  start(): void {
    const { clock, node, onEvent, registration, state } = this.#options;
    const { signal } = this.#stopping;
    this.watcher.start();
    const restoredAt = state.isRestored ? clock.wallTime() : undefined;
    const registering = {
      clock,
      node: { id: node, ...registration, featureLevel: FEATURE_LEVEL, restoredAt },
      submit: this.client.submit.bind(this.client),
      onWait: (reason: string) => onEvent(`this node is not registered yet: ${reason}`),
    };
    driveRepairs({ ...this.#options, submit: registering.submit }, signal);
    this.#running = Promise.all([
      registerNode(registering, signal),
      this.#controller.run(signal),
      this.#driver.run(signal),
    ]);
  }

  /** True when this start of the node is registered and every replica placed on it is open. */
  get ready(): boolean {
    return this.#isRegistered && this.watcher.missing() === 0;
  }

  get #isRegistered(): boolean {
    const { node, registration, state } = this.#options;
    return state.node(node)?.bootNumber === registration.bootNumber;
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
    for (const topic of state.topics()) {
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
  get isRepaired(): boolean {
    const { leaders, state } = this.#options;
    const partitions = state.topics().flatMap(placedPartitions);
    return (
      this.isWhole &&
      partitions.every(({ shard, leaving }) => leaving === undefined && leaders.leader(shard) !== undefined)
    );
  }

  /** Removes routes of a topic, each if it still has its epoch. Rejects as {@link client} does. */
  async removeRoutes(topic: TopicId, routes: readonly OldRoute[]): Promise<void> {
    const groups = routes.map(({ name }) => Buffer.from(name).toString('utf8'));
    const epochs = routes.map(({ epoch }) => epoch);
    const deadline = this.#options.clock.now() + REMOVE_MILLISECONDS;
    await this.client.submit({ type: 'removeRoutes', topic, groups, epochs }, deadline);
  }

  /** Ends all of it; replicas stay open. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.client.stop();
    await Promise.all([this.#running, this.watcher.stop()]);
  }
}
