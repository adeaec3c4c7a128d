import {
  type Clock,
  defaultHostConfig,
  META_SHARD,
  MultiRaft,
  type NodeId,
  type ShardHost,
  type ShardId,
} from '@seriatim/multiraft';
import { DEFAULT_LIMITS } from '@seriatim/protocol';
import type { NodeHealth } from '../api/admin/node-report.ts';
import { Desk } from '../api/admin/overview-service.ts';
import { Api } from '../api/api.ts';
import { FrontDoor } from '../api/front-door.ts';
import type { FrontPorts } from '../api/ports.ts';
import { FrontDeadLetters } from '../api/produce/dead-letters.ts';
import { isRemovedAtLeader, serveBackups } from '../backup/service.ts';
import type { DeadLetterWriter } from '../contracts/consume.ts';
import type { AdministrationCaller } from '../contracts/subscription.ts';
import { MetaService } from '../control/service.ts';
import { MetaState } from '../meta/state.ts';
import { LeaderAdministration, serveAdministration } from '../partition-calls/administration.ts';
import { SharedLeaderDirectory } from '../peer/leader-directory.ts';
import { observedHost } from '../peer/observed-host.ts';
import { defaultPeerCallLimits, FramedPeerCalls } from '../peer/peer-calls.ts';
import type { Logger } from '../runtime/log.ts';
import type { StopList } from '../runtime/stop-list.ts';
import { VERSION } from '../runtime/version.ts';
import { NodeClock } from './clock/node-clock.ts';
import { timeStore } from './clock/time-store.ts';
import { type NodeConfig, splitAddress } from './config/config.ts';
import { FullDiskWatch } from './disk/full-disk.ts';
import { tellLostMetaState, tellLostState } from './disk/lost-state.ts';
import type { NodeStorage } from './disk/open-storage.ts';
import { RecordGate } from './disk/record-gate.ts';
import { segmentSource } from './disk/segment-source.ts';
import { watchSetAside } from './disk/set-aside-watch.ts';
import type { ClusterPart } from './joining.ts';
import { KnownMembers } from './known-members.ts';
import { trimMetaLog } from './meta-retention.ts';
import { NodePartitions, type NodePartitionsOptions } from './node-partitions.ts';
import type { Links } from './peers.ts';
import { replicaLinks, serveRecords } from './replica-links.ts';

/** What a start is given. */
export interface NodeOptions {
  readonly config: NodeConfig;
  /** The machine's clock. What stamps, removes or expires uses the clock of the {@link Ground}. */
  readonly clock: Clock;
  readonly log: Logger;
  /** A fault after which the node must not go on: the process ends. */
  readonly onFault: (error: Error) => void;
  /** Aborts a start that waits for its peers. */
  readonly signal: AbortSignal;
}

/** What a node gets from its machine, or from a simulation. */
export interface Machine {
  readonly storage: NodeStorage;
  readonly links: Links;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** Draws a random word. */
  readonly token: () => string;
}

/** What the node needs before it takes part in a cluster. */
export interface Ground extends Machine {
  readonly members: KnownMembers;
  readonly calls: FramedPeerCalls;
  readonly leaders: SharedLeaderDirectory;
  readonly clock: NodeClock;
}

export function openGround(options: NodeOptions, stops: StopList, machine: Machine): Ground {
  const { config, log } = options;
  const { links } = machine;
  const node = config.nodeId as NodeId;
  const members = new KnownMembers({ ...options, ...machine });
  const isTrusted = config.trustClock === true;
  const clock = new NodeClock({ node, links, clock: options.clock, log, members, isTrusted });
  const calls = new FramedPeerCalls(links, clock, defaultPeerCallLimits);
  stops.add('peer calls', () => calls.close());
  const leaders = new SharedLeaderDirectory(node, links, clock, () => members.peers());
  leaders.start();
  stops.add('leader directory', () => leaders.stop());
  const watching = new AbortController();
  void members.watch(() => leaders.isConnected(META_SHARD), watching.signal);
  stops.add('members', () => watching.abort());
  return { ...machine, members, calls, leaders, clock };
}

/** The replicated part: consensus, the meta shard, the partitions placed here. */
export interface Shards {
  readonly host: ShardHost;
  readonly state: MetaState;
  readonly meta: MetaService;
  readonly partitions: NodePartitions;
  readonly administration: AdministrationCaller;
  /** Why shards were closed. */
  readonly faults: ReadonlyMap<ShardId, Error>;
  /** The front door sets the writer of dead letters. Until then, dead letters wait. */
  readonly letters: { writer: DeadLetterWriter | null };
  readonly clusterId: string;
  /** See ClusterPart. */
  readonly isNew: boolean;
}

async function openConsensus(
  { config, log }: NodeOptions,
  stops: StopList,
  { clock, storage, links, leaders, random }: Ground,
): Promise<Pick<Shards, 'host' | 'faults'>> {
  stops.add('clock', () => clock.stop());
  await clock.start(timeStore(storage));
  const faults = new Map<ShardId, Error>();
  const raft = new MultiRaft({
    node: config.nodeId as NodeId,
    clock,
    transport: links,
    store: storage.store,
    intake: new RecordGate(clock, () => storage.store.status() === 'stop'),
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
  return { host: observedHost(raft, leaders), faults };
}

export async function openShards(
  options: NodeOptions,
  stops: StopList,
  ground: Ground,
  part: ClusterPart,
): Promise<Shards> {
  const { config, log, onFault } = options;
  const { clock, storage, links, calls, leaders } = ground;
  const node = config.nodeId as NodeId;
  const recovered = new Map(storage.recovered.map((shard) => [shard.shard, shard]));
  const found = new Map([...recovered].map(([shard, { replica }]) => [shard, replica]));
  const { host, faults } = await openConsensus(options, stops, ground);

  const state = await openMeta(options, ground, host, part);
  stops.add('meta retention', trimMetaLog(config, clock, storage.store.segments));
  const letters: Shards['letters'] = { writer: null };
  const partitions = localPartitions(options, ground, {
    host,
    state,
    recovered,
    letters,
    removeRoutes: (topic, routes) => meta.removeRoutes(topic, routes),
    administration: () => administration,
    catchUp: (deadline) => meta.current.catchUp(deadline),
    diskHasRoom: (shard) => disks.hasRoom(shard),
    majorityHasRoom: (shard) => disks.majorityHasRoom(shard),
  });
  stops.add('partitions', () => partitions.closeAll());
  const administration = new LeaderAdministration({ node, clock, leaders, partitions, calls });
  serveAdministration({ node, clock, leaders, partitions, calls });

  const meta = new MetaService({
    node,
    clock,
    calls,
    leaders,
    administration,
    state,
    found,
    shard: (id) => host.get(id),
    highWatermark: (id) => partitions.get(id)?.highWatermark ?? 0,
    diskHasRoom: () => storage.store.status() === 'ok',
    metaReplica: part.metaReplica,
    cluster: { id: part.clusterId, nodes: config.peers.map(({ id }) => id as NodeId) },
    registration: {
      clientAddress: config.advertise.client,
      peerAddress: config.advertise.peer,
      version: VERSION,
      machine: config.machine,
      zone: config.zone,
      pid: process.pid,
      bootNumber: storage.bootNumber,
    },
    open: async (replica) => {
      await partitions.open(replica);
      if (host.get(replica.partition.shard)?.status().awaitsImage === true) tellLostState(log, replica);
    },
    close: (shard) => partitions.close(shard),
    remove: (shard) => partitions.remove(shard),
    onReplaced: () => void storage.endReplaced().then(onFault, onFault),
    peerUp: (peer) => links.peerState(peer) === 'up',
    knownNodes: () => [node, ...ground.members.peers()],
    token: ground.token,
    onEvent: (event) => log.info({ room: 'meta' }, event),
  });
  const disks = watchDisks(options, stops, ground, { host, state, meta });
  meta.start();
  stops.add('meta', () => meta.stop());
  const { clusterId, isNew, metaReplica } = part;
  const isWhole = (): boolean => meta.isRepaired;
  stops.add('set aside', await watchSetAside({ clock, log, storage, clusterId, metaReplica, isWhole }));
  return { host, faults, state, meta, partitions, administration, letters, clusterId, isNew };
}

function watchDisks(
  { config, log }: NodeOptions,
  stops: StopList,
  { clock, storage: { store }, calls, leaders }: Ground,
  { host, state, meta }: Pick<Shards, 'host' | 'state' | 'meta'>,
): FullDiskWatch {
  const ports = { node: config.nodeId as NodeId, clock, calls, leaders };
  const disks = new FullDiskWatch({
    host,
    clock,
    store,
    log,
    locate: (shard, replica) => state.partitionNode(shard, replica),
    hasRoom: async (node, deadline) => (await meta.ask(node, { type: 'room' }, deadline)).done,
    isRemoved: (shard, index, deadline) => isRemovedAtLeader(ports, shard, index, deadline),
  });
  disks.start();
  stops.add('full disk', () => disks.stop());
  return disks;
}

async function openMeta(
  { config, log }: NodeOptions,
  { clock, storage, links, calls, leaders, members }: Ground,
  host: ShardHost,
  part: ClusterPart,
): Promise<MetaState> {
  const node = config.nodeId as NodeId;
  const peers = (): readonly NodeId[] => members.peers();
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
  storage.store.connectReplicas(replicaLinks({ node, peers, clock, calls, leaders, view: state }), (event) =>
    log.warn({ room: 'storage' }, event),
  );
  await host.open({
    shard: META_SHARD,
    replica: part.metaReplica,
    stateMachine: state,
    initial: part.metaConfiguration,
    followersRead: true,
    locate: (replica) => state.metaNode(replica),
    recovered: storage.recovered.find(({ shard }) => shard === META_SHARD) ?? null,
  });
  if (host.get(META_SHARD)?.status().awaitsImage === true) tellLostMetaState(log);
  return state;
}

function localPartitions(
  { config }: NodeOptions,
  { storage, clock }: Ground,
  shards: Pick<Shards, 'host' | 'state' | 'letters'> &
    Pick<NodePartitionsOptions, 'recovered' | 'removeRoutes' | 'administration' | 'catchUp'> &
    Pick<NodePartitionsOptions, 'diskHasRoom' | 'majorityHasRoom'>,
): NodePartitions {
  const { host, state, letters, recovered, removeRoutes, administration, catchUp, diskHasRoom } = shards;
  return new NodePartitions({
    clock,
    host,
    view: state,
    definitions: state,
    deadLetters: {
      write: async (letter, deadline) => (await letters.writer?.write(letter, deadline)) ?? { type: 'retry' },
    },
    recovered,
    removeRoutes,
    administration,
    catchUp,
    locate: (shard, replica) => state.partitionNode(shard, replica),
    sourceOf: (shard) => segmentSource(storage.store.segments, shard),
    removeFiles: (shard) => storage.store.remove(shard),
    clockTrusted: () => clock.isAgreed,
    diskHasRoom,
    majorityHasRoom: shards.majorityHasRoom,
    retentionMs: config.retentionCheckMilliseconds,
  });
}

/** Opens the front door. `onProduced` gets the duration of each produce request. */
export function openDoor(
  { config }: NodeOptions,
  { clock, links, calls, leaders }: Ground,
  shards: Shards,
  onProduced: (milliseconds: number) => void = () => {},
): { readonly door: FrontDoor; readonly ports: FrontPorts } {
  const { state, meta, partitions } = shards;
  const ports = {
    node: config.nodeId as NodeId,
    clock,
    view: state,
    catchUp: (deadline) => meta.current.catchUp(deadline),
    router: meta.router,
    assigner: meta.assigner,
    admin: meta.admin,
    operations: meta.operations,
    leaders,
    partitions,
    calls,
    peerState: (peer) => links.peerState(peer),
    definitions: state,
    subscriptions: meta.subscriptions,
    administration: shards.administration,
    onProduced,
    limits: { ...DEFAULT_LIMITS, ...config.limits },
    version: VERSION,
  } satisfies FrontPorts;
  const door = new FrontDoor(ports);
  shards.letters.writer = new FrontDeadLetters({
    view: state,
    definitions: state,
    produce: (request, deadline) => door.orderedProduce(request, deadline),
  });
  return { door, ports };
}

/** Puts all services behind the checks of the API. `health` is the node's report of itself. */
export function openApi(
  { clock, storage }: Ground,
  { host, state: view, meta, partitions }: Shards,
  { door, ports }: ReturnType<typeof openDoor>,
  health: () => NodeHealth,
): Api {
  const submit = meta.client.submitChecked.bind(meta.client);
  const desk = new Desk({ ...ports, view, submit, health: () => ({ ...health(), clock: clock.health() }) });
  const backup = serveBackups({ ...ports, view, partitions, host, storage });
  return new Api({ door, desk, backup, clock: ports.clock, view, access: meta.access, nodes: meta.nodes });
}
