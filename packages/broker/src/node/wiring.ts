/**
 * Wires a node above its machine: clock, peers, consensus and services. A process, the simulations
 * and the test broker all start a node here. Each step says how to stop it; a stop goes backwards.
 */

import { crc32 } from '@seriatim/bytes';
import {
  type Clock,
  defaultHostConfig,
  META_SHARD,
  MultiRaft,
  type NodeId,
  type ShardHost,
  type ShardId,
} from '@seriatim/multiraft';
import type { AdmitRelayed } from '../access/caller.ts';
import { isRemovedAtLeader } from '../backup/service.ts';
import type { PeerCalls } from '../contracts/cluster.ts';
import { Fitness } from '../contracts/fitness.ts';
import type { RecentStalls } from '../contracts/stalls.ts';
import { MetaState } from '../meta/state.ts';
import { SharedLeaderDirectory } from '../peer/leader-directory.ts';
import { observedHost } from '../peer/observed-host.ts';
import { defaultPeerCallLimits, FramedPeerCalls } from '../peer/peer-calls.ts';
import { PeerPaths } from '../peer/peer-paths.ts';
import { BackgroundPace } from '../runtime/background-pace.ts';
import type { Logger } from '../runtime/log.ts';
import { RepeatLog } from '../runtime/repeat-log.ts';
import type { StopList } from '../runtime/stop-list.ts';
import { paceBackground, timeSlices } from '../runtime/time-slices.ts';
import { NodeClock, type NodeClockOptions } from './clock/node-clock.ts';
import { timeStore } from './clock/time-store.ts';
import { type NodeConfig, splitAddress } from './config/config.ts';
import { bufferBytesMax } from './config/memory-size.ts';
import { diskLevel } from './disk/disk-level.ts';
import { FullDiskWatch } from './disk/full-disk.ts';
import { tellLostMetaState } from './disk/lost-state.ts';
import { trimMetaLog } from './disk/meta-retention.ts';
import type { NodeStorage } from './disk/open-storage.ts';
import { RecordGate } from './disk/record-gate.ts';
import { releaseEntries } from './disk/release-entries.ts';
import { segmentSource } from './disk/segment-source.ts';
import { watchSetAside } from './disk/set-aside-watch.ts';
import { watchFitness } from './fitness/fitness-watch.ts';
import { watchedCalls } from './fitness/watched-calls.ts';
import { type ClusterPart, takePart } from './joining.ts';
import { KnownMembers } from './known-members.ts';
import { MemoryBudget, type MemoryBudgetOptions } from './memory/memory-budget.ts';
import type { MemoryGauge } from './memory/memory-gauge.ts';
import { Shortages } from './memory/shortages.ts';
import { nodeHealth } from './metrics/node-health.ts';
import { type PartitionPorts, STATE_CACHE_BYTES_MAX } from './node-partitions.ts';
import { admit, type Links } from './peers.ts';
import { replicaLinks, serveRecords } from './replica-links.ts';
import type { Security } from './security.ts';
import { openServices, replicaOpener, type Services } from './services.ts';

/** What a start is given. */
export interface NodeOptions {
  readonly config: NodeConfig;
  /** The machine's clock. What stamps, removes or expires uses the {@link NodeClock}. */
  readonly clock: Clock;
  readonly log: Logger;
  /** A fault after which the node must not go on: the process ends. */
  readonly onFault: (error: Error) => void;
  /** Aborts a start that waits for its peers. */
  readonly signal: AbortSignal;
}

/** What a node gets from its machine, or from a simulation. */
export interface Machine extends PartitionPorts {
  readonly storage: NodeStorage;
  /** The direct links. Frames go through {@link Base.paths}. */
  readonly links: Links;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** Draws a random word. */
  readonly token: () => string;
  /** Differs for each start of each node. The ids of its attempts and calls derive from it. */
  readonly processToken: string;
  /** Without it, the node has no memory budget. */
  readonly gauge?: MemoryGauge | undefined;
  readonly tls?: Security['tls'];
  readonly credentialReport?: Security['credentialReport'];
  /** A simulation lets the node register with the feature level of the previous release. */
  readonly olderLevel?: number | undefined;
  /** A simulation registers fixed values, because their length would change a seed's run. */
  readonly program?: { readonly commit: string; readonly pid: number };
  /** Without it, the caller of a relayed stream has all rights. */
  readonly admitRelayed?: AdmitRelayed;
  /** A test node makes its own clock. */
  readonly openClock?: ((options: NodeClockOptions) => NodeClock) | undefined;
  /** Gets the node's clock, before the node waits for its peers. */
  readonly onClock?: (clock: Clock) => void;
  /** Milliseconds for which the event loop has worked since the start. */
  readonly busyMilliseconds?: () => number;
  /** The recent long stalls of the event loop. */
  readonly recentStalls?: () => readonly RecentStalls[];
  /** Told what a start waits for. */
  readonly tell?: (state: string) => void;
  /** Told how long each produce request took that was not refused. */
  readonly onProduced?: (milliseconds: number) => void;
}

/** What the node has before it takes part in a cluster. */
interface Base extends Omit<NodeOptions, 'clock'>, Machine {
  readonly node: NodeId;
  readonly clock: NodeClock;
  readonly members: KnownMembers;
  readonly paths: PeerPaths;
  readonly calls: PeerCalls;
  readonly fitness: Fitness;
  readonly leaders: SharedLeaderDirectory;
  readonly knownNodes: () => readonly NodeId[];
}

/** A node that takes part in its cluster. It serves once `meta` is ready. */
export interface OpenNode extends Base, ClusterPart, Services {
  readonly host: ShardHost;
  /** True while a replica applies entries from before the node's start. */
  readonly isReplaying: () => boolean;
  readonly state: MetaState;
  readonly budget: MemoryBudget | undefined;
  /** Why shards were closed. */
  readonly faults: ReadonlyMap<ShardId, Error>;
  /** From now on, no leader hands over to this node. */
  readonly declineLeaderships: () => void;
}

/** Resolves when the node has formed or joined its cluster, and its meta replica is open. */
export async function openNode(options: NodeOptions, stops: StopList, machine: Machine): Promise<OpenNode> {
  const base = openBase(options, stops, machine);
  const { clock, config, node, onFault, paths, storage, tell = () => {}, tls = null } = base;
  machine.onClock?.(clock);
  tell('the node waits for the other nodes; its log says which ones it has not reached, and why');
  const part = await takePart({ ...base, tell }, options.signal);
  // Only now: a node that must start over has got a new store.
  const { store } = storage;
  tell('the node is being registered and opens its replicas');
  const { cache, host, faults, isReplaying, silenceOf } = await openConsensus(base, stops);
  const state = await openMeta(base, host, part);
  stops.add('meta retention', trimMetaLog(config, clock, store.segments));
  const ownDiskLevel = (): number => diskLevel(store, config.freeSpace);
  const memory = machine.gauge && new Shortages(state, machine.gauge);
  const services: Services = openServices({
    ...base,
    memory,
    ...part,
    host,
    state,
    bootNumber: storage.bootNumber,
    alive: (peer) => peer === node || paths.peerState(peer) === 'up',
    clockTrusted: () => clock.isAgreed,
    health: () => ({
      ...nodeHealth(config, storage, { tls }),
      credentials: machine.credentialReport?.(),
      clock: clock.health(),
      isDiskStalled: base.fitness.trouble === 'stalled-disk',
      memory: budget?.report(),
      paths: paths.reports(),
      stalls: machine.recentStalls?.(),
    }),
    diskHasRoom: () => store.status() === 'ok',
    diskLevel: ownDiskLevel,
    isReplaying,
    awaitsRepair: (shard) => store.awaitsRepair(shard),
    repairedSegments: () => store.repairedSegments,
    onReplaced: () => void storage.endReplaced().then(onFault, onFault),
    disk: {
      recovered: storage.recovered,
      sourceOf: (shard) => segmentSource(store.segments, shard),
      remove: (shard) => store.remove(shard),
    },
  });
  const { meta, partitions } = services;
  stops.add('partitions', () => partitions.closeAll());
  const budget = memory && openBudget({ ...base, ...services, cache, state, shortages: memory }, stops);
  const disks = new FullDiskWatch({
    ...base,
    host,
    store,
    locate: (shard, replica) => state.partitionNode(shard, replica),
    runBytesMin: config.freeSpace.runBytesMin,
    diskLevel: ownDiskLevel,
    peers: () => state.nodes().flatMap(({ id }) => (id !== node && paths.peerState(id) === 'up' ? id : [])),
    askSpace: (peer, deadline) => meta.context.ask(peer, { type: 'room' }, deadline),
    isRemoved: (shard, index, deadline) => isRemovedAtLeader(base, shard, index, deadline),
  });
  disks.start();
  stops.add('full disk', () => disks.stop());
  meta.start(replicaOpener({ host, log: base.log, silenceOf }, services, disks));
  stops.add('meta', () => meta.stop());
  stops.add('set aside', await watchSetAside({ ...base, ...part, isWhole: () => meta.needsNoOldData }));
  return {
    ...base,
    ...part,
    ...services,
    host,
    isReplaying,
    state,
    budget,
    faults,
    declineLeaderships: () => disks.declineAlways(),
  };
}

function openBudget(
  parts: Base & Services & Pick<MultiRaft, 'cache'> & Pick<MemoryBudgetOptions, 'shortages' | 'state'>,
  stops: StopList,
): MemoryBudget | undefined {
  const { cache, config, gauge, partitions, workers } = parts;
  if (gauge === undefined) return undefined;
  workers.memory.limit(bufferBytesMax(gauge.bytesMax, 'tasks'));
  const limitCaches = (bytesMax: number): void => {
    cache.resize(Math.min(bytesMax, config.entryCacheBytesMax));
    partitions.readBudgetBytes = Math.min(bytesMax, bufferBytesMax(gauge.bytesMax, 'readAhead'));
    partitions.stateCache.resize(
      Math.min(bytesMax, bufferBytesMax(gauge.bytesMax, 'states'), STATE_CACHE_BYTES_MAX),
    );
  };
  const budget = new MemoryBudget({ ...parts, gauge, limitCaches });
  stops.add('memory budget', budget.start());
  return budget;
}

function openBase(options: NodeOptions, stops: StopList, machine: Machine): Base {
  const { config, log } = options;
  const node = config.nodeId as NodeId;
  const members = new KnownMembers({ ...options, ...machine });
  const paths = openPaths(options, machine, members);
  stops.add('paths', () => paths.stop());
  const isTrusted = config.trustClock === true;
  const { openClock = (given: NodeClockOptions) => new NodeClock(given) } = machine;
  const clock = openClock({ node, links: paths, clock: options.clock, log, members, isTrusted });
  const framed = new FramedPeerCalls(paths, clock, defaultPeerCallLimits, {
    firstId: crc32(machine.processToken),
    bootOf: (peer) => machine.storage.store.identity.seenBoot(peer),
  });
  stops.add('peer calls', () => framed.close());
  const fitness = new Fitness(clock);
  const calls = watchedCalls(framed, fitness);
  const leaders = new SharedLeaderDirectory(node, paths, clock, () => members.peers());
  leaders.start();
  stops.add('leader directory', () => leaders.stop());
  const watching = new AbortController();
  void members.watch(() => leaders.isConnected(META_SHARD), watching.signal);
  stops.add('members', () => watching.abort());
  const knownNodes = (): readonly NodeId[] => [node, ...members.peers()];
  return { ...options, ...machine, node, members, paths, calls, fitness, leaders, clock, knownNodes };
}

function openPaths(
  { clock, config, log }: NodeOptions,
  { links, storage }: Machine,
  members: KnownMembers,
): PeerPaths {
  const repeats = new RepeatLog(
    (event, fields) => log.info(fields, event),
    () => clock.now(),
  );
  return new PeerPaths({
    node: config.nodeId as NodeId,
    clock,
    electionTimeoutMilliseconds: config.raft.electionTimeoutMilliseconds,
    links,
    peers: () => members.peers(),
    bootNumber: () => storage.bootNumber,
    admit: (peer, bootNumber) => admit(storage, peer, bootNumber),
    log: (event, fields) => repeats.note(`${event} ${JSON.stringify(fields)}`, event, fields),
  });
}

async function openConsensus(
  { clock, config, fitness, leaders, log, members, node, paths, random, storage }: Base,
  stops: StopList,
): Promise<
  Pick<OpenNode, 'host' | 'faults' | 'isReplaying'> &
    Pick<MultiRaft, 'cache'> & { readonly silenceOf: (node: NodeId) => number }
> {
  stops.add('clock', () => clock.stop());
  await clock.start(timeStore(storage));
  paceBackground(clock, new BackgroundPace(clock));
  const faults = new Map<ShardId, Error>();
  const raft = new MultiRaft({
    node,
    clock,
    transport: paths,
    store: storage.store,
    background: timeSlices(clock, 'images'),
    intake: new RecordGate(clock, () => storage.store.status() === 'stop'),
    peers: { all: () => members.peers(), isUp: (peer) => paths.isHeard(peer) },
    random,
    config: {
      ...defaultHostConfig,
      ...config.raft,
      cacheBytesMax: config.entryCacheBytesMax,
      catchUpBytesPerSecondMax: config.catchUpBytesPerSecondMax,
    },
    onShardFault: (shard, error) => {
      faults.set(shard, error);
      log.error({ shard, err: error }, 'a shard was closed, the others go on');
    },
  });
  stops.add('consensus', () => raft.stop());
  watchFitness({ clock, fitness, leaders, log, members, paths }, raft);
  return {
    cache: raft.cache,
    host: observedHost(raft, leaders),
    faults,
    isReplaying: () => raft.isReplaying,
    silenceOf: (peer) => raft.silenceMilliseconds(peer),
  };
}

async function openMeta(base: Base, host: ShardHost, part: ClusterPart): Promise<MetaState> {
  const { calls, links, log, members, storage } = base;
  const state = new MetaState();
  state.tellMembers(part.metaMembers);
  members.metaReplica = part.metaReplica;
  state.onChange(() => {
    members.learn(state.membership);
    members.learnLevel(state.featureLevel);
    if (members.current !== null) return;
    // A node may have registered with another address than `peers` has.
    for (const { id, peerAddress } of state.nodes()) links.addPeer(id, splitAddress(peerAddress));
  });
  serveRecords(calls, storage.store);
  const alive = (peer: NodeId): boolean => base.paths.peerState(peer) === 'up';
  storage.store.connectReplicas(replicaLinks({ ...base, alive, state }), (event) =>
    log.warn({ room: 'storage' }, event),
  );
  const recovered = storage.recovered.find(({ shard }) => shard === META_SHARD) ?? null;
  await host.open({
    shard: META_SHARD,
    replica: part.metaReplica,
    stateMachine: state,
    initial: part.metaConfiguration,
    followersRead: true,
    locate: (replica) => state.metaNode(replica),
    recovered,
  });
  releaseEntries(recovered);
  if (host.get(META_SHARD)?.status().awaitsImage === true) tellLostMetaState(log);
  return state;
}
