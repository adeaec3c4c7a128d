import * as broker from '@seriatim/broker/internal';
import {
  META_SHARD,
  type NodeId,
  type PeerTransport,
  type ShardHost,
  type ShardId,
  type ShardSpec,
  type StateMachine,
} from '@seriatim/multiraft';
import type { SmallCalls } from '@seriatim/protocol';
import type { Entry, ReplicaId } from '@seriatim/raft';
import type { SimulatedProcess } from '../simulation/simulated-process.ts';
import type { LogReplica, ReplicatedLog } from './replicated-log.ts';

/** Where clients reach a node. */
export const addressOf = (node: number): string => `broker${node}:7101`;
/** Where other nodes reach a node. */
export const peerAddressOf = (node: number): string => `broker${node}:7201`;

/** The settings of a simulated node. */
export function configOf(
  node: number,
  peers: readonly number[],
  flags: readonly string[] = [],
): broker.NodeOptions['config'] {
  const environment = {
    SERIATIM_NODE_ID: `${node}`,
    SERIATIM_DATA_DIRECTORY: '/data',
    SERIATIM_ADVERTISE_CLIENT: addressOf(node),
    SERIATIM_ADVERTISE_PEER: peerAddressOf(node),
    SERIATIM_PEERS: peers.map((id) => `${id}=${peerAddressOf(id)}`).join(),
  };
  return broker.loadConfig({ arguments: flags, environment });
}

/** What a client's connection needs of a node. */
export interface ReachedNode extends Pick<broker.Services, 'api' | 'caller'> {
  readonly process: SimulatedProcess;
  /** Answers a unary call of a caller with all rights. */
  readonly answer: <Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    deadline: number,
  ) => Promise<SmallCalls[Name][1]>;
}

/** Lets clients reach these services. */
export const reach = ({ api, caller }: broker.Services): Omit<ReachedNode, 'process'> => ({
  api,
  caller,
  answer: (name, request, deadline) => api.answer(name, caller, request, deadline),
});

/** What a node is started with. */
export interface BrokerNodeOptions {
  readonly config: broker.NodeOptions['config'];
  readonly process: SimulatedProcess;
  readonly transport: PeerTransport;
  readonly logs: ReadonlyMap<ShardId, ReplicatedLog>;
  /** A random word. */
  readonly token: () => string;
}

/** A node's services on replicated logs, which are models of consensus and storage. */
export interface BrokerNode extends ReachedNode, Pick<broker.Services, 'partitions'> {
  readonly node: NodeId;
  /** News of a leader, perhaps late; an older term changes nothing. */
  learnLeader(shard: ShardId, node: NodeId, term: number): void;
}

/**
 * The logs have fixed members and choose their leaders themselves. So the node does not register or
 * balance: it opens its replicas at once, and only drives operations.
 */
export async function startBrokerNode(options: BrokerNodeOptions): Promise<BrokerNode> {
  const { config, logs, process, token, transport } = options;
  const { clock } = process;
  const node = config.nodeId as NodeId;
  const metaReplica = node as number as ReplicaId;
  const state = new broker.MetaState();
  const leaders = new LateLeaders();
  const host = modelHost(logs, process);
  const meta = { shard: META_SHARD, replica: metaReplica, stateMachine: state as StateMachine };
  await host.open(meta as ShardSpec);
  const services: broker.Services = broker.openServices({
    node,
    clock,
    state,
    leaders,
    host,
    token,
    metaReplica,
    // Hours pass in a simulation. Retention has nothing to do, and must not fill them with events.
    config: { ...config, retentionCheckMilliseconds: 24 * 60 * 60 * 1000 },
    calls: new broker.FramedPeerCalls(transport, clock, broker.defaultPeerCallLimits),
    log: { info: () => {} } as unknown as broker.NodeOptions['log'],
    clusterId: state.clusterId,
    // No registration has this number, so the placement watcher opens nothing.
    bootNumber: 0,
    knownNodes: () => config.peers.map(({ id }) => id as NodeId),
    alive: () => true,
    clockTrusted: () => true,
    diskHasRoom: () => true,
    onReplaced: missing,
    health: missing,
    // Only backups read it.
    storage: {} as never,
    disk: {
      recovered: [],
      sourceOf: (shard) => logSource(logs, shard, () => services.partitions.get(shard)),
      remove: missing,
      hasRoom: () => true,
      hasReserve: () => true,
      majorityHasRoom: () => true,
    },
  });
  for (const topic of state.topics()) {
    for (const partition of topic.partitions) {
      const placed = partition.replicas.find((replica) => replica.node === node);
      const initial = { voters: [], outgoing: [], learners: [], learnersNext: [] };
      if (placed !== undefined)
        await services.partitions.open({ topic, partition, ...placed, initial, preferred: false });
    }
  }
  void services.meta.driver.run(new AbortController().signal);
  const { partitions } = services;
  return { ...reach(services), node, process, partitions, learnLeader: leaders.learn.bind(leaders) };
}

function missing(): never {
  throw new Error('a node on replicated logs has no disk');
}

/** Opens replicas of the logs. The services use no other methods of a host here. */
function modelHost(logs: ReadonlyMap<ShardId, ReplicatedLog>, process: SimulatedProcess): ShardHost {
  const replicas = new Map<ShardId, LogReplica>();
  const host: Pick<ShardHost, 'open' | 'get'> = {
    get: (shard) => replicas.get(shard),
    open: async ({ shard, replica, stateMachine }) => {
      const opened = logs.get(shard)?.open(replica, process, stateMachine);
      if (opened === undefined) throw new Error(`shard ${shard} has no log`);
      replicas.set(shard, opened);
      return opened;
    },
  };
  return host as ShardHost;
}

/** Knows only what the simulation has told it. */
class LateLeaders implements broker.LeaderDirectory {
  readonly #leaders = new Map<ShardId, { readonly node: NodeId; readonly term: number }>();
  readonly #listeners = new Set<(shard: ShardId) => void>();

  leader(shard: ShardId): ReturnType<broker.LeaderDirectory['leader']> {
    return this.#leaders.get(shard);
  }

  onChange(listener: (shard: ShardId) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  learn(shard: ShardId, node: NodeId, term: number): void {
    if ((this.#leaders.get(shard)?.term ?? -1) >= term) return;
    this.#leaders.set(shard, { node, term });
    for (const listener of this.#listeners) listener(shard);
  }
}

/** What is stored is read from the log itself. */
function logSource(
  logs: ReadonlyMap<ShardId, ReplicatedLog>,
  shard: ShardId,
  partition: () => ReturnType<BrokerNode['partitions']['get']>,
): broker.RecordSource {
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
    command: async (index) => logs.get(shard)?.entries.find((entry) => entry.index === index)?.data ?? null,
    offsetAtTime: async (time) => {
      for (const { timestamp, offset } of stored(0)) if (timestamp >= time) return offset;
      return -1;
    },
    segments: () => [],
    removeBefore: () => {},
    expect: () => {},
  };
}
