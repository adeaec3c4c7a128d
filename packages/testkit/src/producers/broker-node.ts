import {
  defaultPartitionConfig,
  defaultPeerCallLimits,
  FramedPeerCalls,
  FrontDoor,
  GatheringRouteAssigner,
  LeaderAdministration,
  type LeaderDirectory,
  MetaAdmin,
  MetaCatchUp,
  MetaClient,
  MetaLeader,
  MetaState,
  MetaSubscriptionAdmin,
  type OpenPartition,
  OperationAdmin,
  OperationDriver,
  OperationSteps,
  openPartition,
  type RecordSource,
  Router,
  serveAdministration,
} from '@seriatim/broker/internal';
import { META_SHARD, type NodeId, type PeerTransport, type ShardId } from '@seriatim/multiraft';
import type { SmallCalls } from '@seriatim/protocol';
import { DEFAULT_LIMITS } from '@seriatim/protocol';
import type { Entry, ReplicaId } from '@seriatim/raft';
import type { SimulatedProcess } from '../simulation/simulated-process.ts';
import type { LogReplica, ReplicatedLog } from './replicated-log.ts';

/** What a client's connection needs of a node. */
export type ReachedNode = Pick<BrokerNode, 'door' | 'process'> & {
  /** A whole node answers every call. */
  readonly answer?: <Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    deadline: number,
  ) => Promise<SmallCalls[Name][1]>;
};

/** What a node is started with. */
export interface BrokerNodeOptions {
  readonly node: NodeId;
  readonly process: SimulatedProcess;
  readonly transport: PeerTransport;
  readonly logs: ReadonlyMap<ShardId, ReplicatedLog>;
  /** A random word. */
  readonly token: () => string;
}

/**
 * A node's broker above its ports, wired as a process wires it, on replicated logs in virtual time.
 */
export class BrokerNode {
  readonly node: NodeId;
  readonly process: SimulatedProcess;
  readonly partitions: Map<ShardId, OpenPartition> = new Map();
  #door: FrontDoor | null = null;
  readonly #leaders = new Map<ShardId, { readonly node: NodeId; readonly term: number }>();
  readonly #leaderListeners = new Set<(shard: ShardId) => void>();

  private constructor(options: BrokerNodeOptions) {
    this.node = options.node;
    this.process = options.process;
  }

  static async start(options: BrokerNodeOptions): Promise<BrokerNode> {
    const node = new BrokerNode(options);
    await node.#start(options);
    return node;
  }

  get door(): FrontDoor {
    if (this.#door === null) throw new Error(`node ${this.node} is being started`);
    return this.#door;
  }

  /** News of a leader, perhaps late; an older term changes nothing. */
  learnLeader(shard: ShardId, node: NodeId, term: number): void {
    if ((this.#leaders.get(shard)?.term ?? -1) >= term) return;
    this.#leaders.set(shard, { node, term });
    for (const listener of this.#leaderListeners) listener(shard);
  }

  async #openPartitions(
    state: MetaState,
    { process, logs }: BrokerNodeOptions,
    parts: {
      readonly administration: LeaderAdministration;
      readonly submit: MetaClient['submit'];
    },
  ): Promise<void> {
    const { clock } = process;
    const { administration, submit } = parts;
    for (const topic of state.topics()) {
      for (const { shard, partition, replicas } of topic.partitions) {
        const placed = replicas.find((replica) => replica.node === this.node);
        if (placed === undefined) continue;
        const opened = await openPartition({
          shard,
          partition,
          clock,
          topic: topic.id,
          source: logSource(logs, shard, () => this.partitions.get(shard)),
          definitions: state,
          settings: () => topic,
          removeRoutes: async (routes) => {
            const groups = routes.map(({ name }) => Buffer.from(name).toString('utf8'));
            const epochs = routes.map(({ epoch }) => epoch);
            const command = { type: 'removeRoutes', topic: topic.id, groups, epochs } as const;
            await submit(command, clock.now() + 5_000);
          },
          routeEpochOf: (name) => {
            const row = state.findRoute(topic.id, name, 0, name.length);
            return row < 0 ? 0 : state.routeEpoch(topic.id, row);
          },
          routeCount: () => state.routeCount(topic.id),
          movesOf: (other) => administration.at(topic.partitions[other]?.shard as ShardId),
          clockTrusted: () => true,
          diskHasRoom: () => true,
          config: CONFIG,
          openShard: async (machine) => openReplica(logs, shard, placed.replica, process, machine),
        });
        this.partitions.set(shard, opened);
        state.onSubscriptionChange(() => opened.definitionsChanged());
      }
    }
  }

  async #start(options: BrokerNodeOptions): Promise<void> {
    const { node, process, transport, logs, token } = options;
    const { clock } = process;
    const state = new MetaState();
    const directory: LeaderDirectory = {
      leader: (shard) => this.#leaders.get(shard),
      onChange: (listener) => {
        this.#leaderListeners.add(listener);
        return () => this.#leaderListeners.delete(listener);
      },
    };
    const calls = new FramedPeerCalls(transport, clock, defaultPeerCallLimits);
    const leader = new MetaLeader(state, directory);
    let meta: LogReplica | undefined;
    const client = new MetaClient({
      node,
      clock,
      state,
      calls,
      leader,
      shard: () => meta,
    });
    const current = new MetaCatchUp({ node, clock, state, calls, leader, shard: () => meta });
    meta = openReplica(logs, META_SHARD, node as number as ReplicaId, process, state);
    const submit = client.submit.bind(client);
    const submitChecked = client.submitChecked.bind(client);
    const partitions = {
      get: (shard: ShardId) => this.partitions.get(shard),
      all: () => this.partitions.values(),
    };
    const leaders = directory;
    const administration = new LeaderAdministration({ node, clock, leaders, partitions, calls });
    serveAdministration({ node, clock, leaders, partitions, calls });
    await this.#openPartitions(state, options, { administration, submit });
    const ask = async () => ({ done: true, reason: '', shards: [] });
    const alive = () => true;
    const steps = new OperationSteps({ clock, state, leaders, administration, submit, ask, alive });
    const stepsOf = steps.of.bind(steps);
    const driver = new OperationDriver({ clock, state, leaders, submit, stepsOf, onEvent: () => {} });
    void driver.run(new AbortController().signal);
    this.#door = new FrontDoor({
      node,
      clock,
      view: state,
      catchUp: (deadline) => current.catchUp(deadline),
      definitions: state,
      // Producers ask nothing about subscriptions.
      subscriptions: new MetaSubscriptionAdmin({ clock, state, token, submit: submitChecked }),
      administration,
      operations: new OperationAdmin({ clock, state, steps, token, submit: submitChecked }),
      router: new Router(state),
      assigner: new GatheringRouteAssigner({ clock, view: state, submit }),
      admin: new MetaAdmin({
        clock,
        token,
        view: state,
        leaders,
        submit: submitChecked,
        nodesConfigured: () => state.nodes().length,
        peerUp: () => true,
      }),
      leaders,
      partitions,
      calls,
      peerState: () => 'up',
      limits: DEFAULT_LIMITS,
      version: 'simulated',
    });
  }
}

/**
 * Hours pass in a simulation: retention, which has nothing to do here, must not fill them with
 * events.
 */
const CONFIG = { ...defaultPartitionConfig, retentionIntervalMilliseconds: 24 * 60 * 60 * 1000 };
/** What is stored is read from the log itself. */
function logSource(
  logs: ReadonlyMap<ShardId, ReplicatedLog>,
  shard: ShardId,
  partition: () => OpenPartition | undefined,
): RecordSource {
  const stored = function* (offset: number) {
    const log = logs.get(shard);
    const state = partition()?.state;
    if (log === undefined || state === undefined) return;
    for (const entry of log.entries.slice(0, Math.min(log.committed, state.appliedIndex))) {
      const found = state.describe(entry);
      if (found !== null && found.offset + found.count > offset) yield { entry, ...found };
    }
  };
  return {
    read: async (offset, bytesMax, group) => {
      const entries: Entry[] = [];
      let bytes = 0;
      let nextOffset = offset;
      for (const { entry, groups, offset: base, count } of stored(offset)) {
        if (bytes > 0 && bytes >= bytesMax) break;
        nextOffset = base + count;
        if (group !== null && !groups.includes(group)) continue;
        entries.push(entry);
        bytes += entry.data.length;
      }
      return { entries, nextOffset };
    },
    offsetAtTime: async (time) => {
      for (const { timestamp, offset } of stored(0)) if (timestamp >= time) return offset;
      return -1;
    },
    segments: () => [],
    removeBefore: () => {},
    expect: () => {},
  };
}

function openReplica(
  logs: ReadonlyMap<ShardId, ReplicatedLog>,
  shard: ShardId,
  replica: ReplicaId,
  process: SimulatedProcess,
  machine: Parameters<ReplicatedLog['open']>[2],
): LogReplica {
  const log = logs.get(shard);
  if (log === undefined) throw new Error(`shard ${shard} has no log`);
  return log.open(replica, process, machine);
}
