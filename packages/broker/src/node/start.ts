/** Wires a node. Each step starts one part and says how to stop it; a stop goes backwards. */
import { randomUUID } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type Clock,
  defaultHostConfig,
  META_SHARD,
  MultiRaft,
  type NodeId,
  type ShardHost,
  type ShardId,
} from '@seriatim/multiraft';
import { DEFAULT_LIMITS, RefusalError } from '@seriatim/protocol';
import type { DeadLetterWriter } from '../consume-contracts.ts';
import { Desk } from '../desk/desk.ts';
import { LeaderAdministration, serveAdministration } from '../front/administration-caller.ts';
import { Api } from '../front/api.ts';
import { FrontDeadLetters } from '../front/dead-letters.ts';
import { FrontDoor } from '../front/front-door.ts';
import { GrpcServer } from '../front/grpc-server.ts';
import { HttpApi } from '../front/http-api.ts';
import type { FrontPorts } from '../front/ports.ts';
import { MetaService } from '../meta/service.ts';
import { MetaState } from '../meta/state.ts';
import type { AdministrationCaller } from '../subscription-contracts.ts';
import { type NodeConfig, splitAddress } from './config.ts';
import { watchFullDisk } from './full-disk.ts';
import { grpcSettings } from './grpc-settings.ts';
import { handOverLeaderships } from './hand-over.ts';
import { type ClusterPart, takePart } from './joining.ts';
import { SharedLeaderDirectory } from './leader-directory.ts';
import type { Logger } from './log.ts';
import { tellLostState } from './lost-state.ts';
import { NodeMetrics } from './metrics.ts';
import { nodeHealth } from './node-health.ts';
import { openPage, type Page } from './node-page.ts';
import { NodePartitions, type NodePartitionsOptions } from './node-partitions.ts';
import { observedHost } from './observed-host.ts';
import { type NodeStorage, openStorage } from './open-storage.ts';
import { defaultPeerCallLimits, FramedPeerCalls } from './peer-calls.ts';
import { PeerClocks } from './peer-clocks.ts';
import type { PeerLinks } from './peer-links.ts';
import { openPeerLinks } from './peers.ts';
import { replicaLinks, serveRecords } from './replica-links.ts';
import { openSecurity, type Security } from './security.ts';
import { segmentSource } from './segment-source.ts';
import { watchSetAside } from './set-aside-watch.ts';
import { StopList } from './stop-list.ts';
import { VERSION } from './version.ts';

/** What a start is given. */
export interface NodeOptions {
  readonly config: NodeConfig;
  readonly clock: Clock;
  readonly log: Logger;
  /** A fault after which the node must not go on: the process ends. */
  readonly onFault: (error: Error) => void;
  /** Aborts a start that waits for its peers. */
  readonly signal: AbortSignal;
}

/** A node that runs. */
export interface RunningNode {
  /** Hands over, drains and closes everything. */
  stop(): Promise<void>;
}

/** Name of the file with the process id, in the data directory. */
export const PID_FILE = 'node.pid';

/** Parts of the time for stopping: handing leaderships over, and answering what is under way. */
const HAND_OVER_PART = 0.4;
const DRAIN_PART = 0.3;
const READY_LOOK_MILLISECONDS = 20;

/**
 * Starts a node; resolves when it takes requests. Rejects, with everything stopped again, when it
 * can't.
 */
export async function startNode(options: NodeOptions): Promise<RunningNode> {
  const stops = new StopList((part, error) => options.log.warn({ part, err: error }, 'stopping failed'));
  try {
    const security = await openSecurity(options, stops);
    const page = await openPage(options, stops, security);
    const ground = await openGround(options, stops, page, security);
    page.notReady = 'the node waits for the other nodes; its log says which ones it has not reached, and why';
    const tell = (state: string): void => {
      page.notReady = state;
    };
    const part = await takePart({ ...options, ...ground, tell }, options.signal);
    page.notReady = 'the node is being registered and opens its replicas';
    const shards = await openShards(options, stops, ground, part);
    await openFront(options, stops, page, ground, shards);
    return { stop: () => stops.stop() };
  } catch (error) {
    await stops.stop();
    throw error;
  }
}

/**
 * What the node needs before it takes part in a cluster: its disk, and the links to other nodes.
 */
interface Ground {
  readonly security: Security;
  readonly storage: NodeStorage;
  readonly links: PeerLinks;
  readonly calls: FramedPeerCalls;
  readonly leaders: SharedLeaderDirectory;
  readonly clocks: PeerClocks;
  readonly peers: readonly NodeId[];
}

async function openGround(
  options: NodeOptions,
  stops: StopList,
  page: Page,
  security: Security,
): Promise<Ground> {
  const { config, clock, log } = options;
  const node = config.nodeId as NodeId;
  const peers = config.peers.map((peer) => peer.id as NodeId).filter((id) => id !== node);

  const storage = await openStorage({
    ...options,
    onSync: (milliseconds) => page.metrics?.synced(milliseconds),
  });
  stops.add('storage', () => storage.store.close());
  const pidFile = join(config.dataDirectory, PID_FILE);
  await writeFile(pidFile, `${process.pid}\n`);
  stops.add('pid file', () => rm(pidFile, { force: true }));

  const links = await openPeerLinks(config, storage, log, security);
  stops.add('peer links', () => links.close());
  const calls = new FramedPeerCalls(links, clock, defaultPeerCallLimits);
  stops.add('peer calls', () => calls.close());
  const leaders = new SharedLeaderDirectory(node, links, clock, () => peers);
  leaders.start();
  stops.add('leader directory', () => leaders.stop());
  const clocks = new PeerClocks(links, clock, () => peers);
  clocks.start();
  stops.add('peer clocks', () => clocks.stop());
  return { security, storage, links, calls, leaders, clocks, peers };
}

/** The replicated part: consensus, the meta shard, the partitions placed here. */
interface Shards {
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
}

function openConsensus(
  { config, clock, log }: NodeOptions,
  stops: StopList,
  { storage, links, leaders }: Ground,
): Pick<Shards, 'host' | 'faults'> {
  const faults = new Map<ShardId, Error>();
  const raft = new MultiRaft({
    node: config.nodeId as NodeId,
    clock,
    transport: links,
    store: storage.store,
    random: Math.random,
    config: { ...defaultHostConfig, ...config.raft, cacheBytesMax: config.entryCacheBytesMax },
    onShardFault: (shard, error) => {
      faults.set(shard, error);
      log.error({ shard, err: error }, 'a shard was closed, the others go on');
    },
  });
  stops.add('consensus', () => raft.stop());
  return { host: observedHost(raft, leaders), faults };
}

async function openShards(
  options: NodeOptions,
  stops: StopList,
  ground: Ground,
  part: ClusterPart,
): Promise<Shards> {
  const { config, clock, log, onFault } = options;
  const { storage, links, calls, leaders, peers } = ground;
  const node = config.nodeId as NodeId;
  const recovered = new Map(storage.recovered.map((shard) => [shard.shard, shard]));
  const found = new Map([...recovered].map(([shard, { replica }]) => [shard, replica]));
  const { host, faults } = openConsensus(options, stops, ground);

  const state = new MetaState();
  state.tellMembers(part.metaMembers);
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
    recovered: recovered.get(META_SHARD) ?? null,
  });

  const letters: Shards['letters'] = { writer: null };
  const partitions = localPartitions(options, ground, {
    host,
    state,
    recovered,
    letters,
    removeRoutes: (topic, routes) => meta.removeRoutes(topic, routes),
    administration: () => administration,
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
    metaReplica: part.metaReplica,
    cluster: { id: part.clusterId, nodes: [node, ...peers].sort((left, right) => left - right) },
    registration: {
      clientAddress: config.advertise.client,
      peerAddress: config.advertise.peer,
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
    token: randomUUID,
    onEvent: (event) => log.info({ room: 'meta' }, event),
  });
  // A node may have registered with another address than `peers` has.
  state.onChange(() => {
    for (const { id, peerAddress } of state.nodes()) links.addPeer(id, splitAddress(peerAddress));
  });
  meta.start();
  stops.add('meta', () => meta.stop());
  const { clusterId, metaReplica } = part;
  const isWhole = (): boolean => meta.isWhole;
  stops.add('set aside', await watchSetAside({ clock, log, storage, clusterId, metaReplica, isWhole }));
  return { host, faults, state, meta, partitions, administration, letters, clusterId: part.clusterId };
}

function localPartitions(
  { config, clock }: NodeOptions,
  { storage, clocks }: Ground,
  shards: Pick<Shards, 'host' | 'state' | 'letters'> &
    Pick<NodePartitionsOptions, 'recovered' | 'removeRoutes' | 'administration'>,
): NodePartitions {
  const { host, state, letters, recovered, removeRoutes, administration } = shards;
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
    locate: (shard, replica) => state.partitionNode(shard, replica),
    sourceOf: (shard) => segmentSource(storage.store.segments, shard),
    removeFiles: (shard) => storage.store.remove(shard),
    clockTrusted: () => clocks.trusted(),
    diskHasRoom: () => storage.store.status() === 'ok',
    retentionMs: config.retentionCheckMilliseconds,
  });
}

async function openFront(
  options: NodeOptions,
  stops: StopList,
  page: Page,
  ground: Ground,
  shards: Shards,
): Promise<void> {
  const { config, clock, log } = options;
  const { security, storage, links, calls, leaders } = ground;
  const { clusterId, host, state, meta, partitions } = shards;
  const catchUp = (deadline: number): Promise<void> => meta.current.catchUp(deadline);
  const ports = {
    node: config.nodeId as NodeId,
    clock,
    view: state,
    catchUp,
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
    onProduced: (milliseconds) => page.metrics?.produced(milliseconds),
    limits: { ...DEFAULT_LIMITS, ...config.limits },
    version: VERSION,
  } satisfies FrontPorts;
  const door = new FrontDoor(ports);
  const submit = meta.client.submitChecked.bind(meta.client);
  const desk = new Desk({ ...ports, submit, health: () => nodeHealth(config, storage, security) });
  shards.letters.writer = new FrontDeadLetters({
    view: state,
    definitions: state,
    produce: (request, deadline) => door.orderedProduce(request, deadline),
  });
  const api = new Api({ door, desk, clock, view: state, access: meta.access });
  const grpc = new GrpcServer({
    ...security,
    ...grpcSettings(config),
    api,
    clock,
    onFailure: page.onFailure,
  });
  page.api = new HttpApi(api, clock);
  page.metrics = openMetrics(options, ground, shards, door, grpc);
  await grpc.listen();
  stops.add('grpc', () => grpc.close());
  const hasRoom = (): boolean => storage.store.status() === 'ok';
  stops.add('full disk', watchFullDisk({ host, clock, log, hasRoom }));
  stops.add('clients', async () => {
    grpc.serve(false);
    page.notReady = 'the node is shutting down';
    const left = await handOverLeaderships(host, clock, config.shutdownMilliseconds * HAND_OVER_PART);
    if (left > 0) log.warn({ shards: left }, 'no other node took over these leaderships');
    door.close();
    await grpc.drain(config.shutdownMilliseconds * DRAIN_PART);
  });

  await untilReady(options, shards);
  security.guard.lookUpIn({ identities: () => state.access, catchUp });
  security.audit.storeWith((batch, events) => meta.access.record(batch, events));
  page.notReady = null;
  grpc.serve(true);
  log.info({ client: config.listen.client, bootNumber: storage.bootNumber, clusterId }, 'ready');
}

function openMetrics(
  { clock }: NodeOptions,
  { security, storage, links, leaders, peers }: Ground,
  { host, state, meta, partitions }: Shards,
  door: FrontDoor,
  grpc: GrpcServer,
): NodeMetrics {
  return new NodeMetrics({
    clock,
    view: state,
    leaders,
    host,
    partitions,
    security,
    routingHitRate: () => meta.router.hitRate(),
    produced: () => door.counters,
    definitions: state,
    consumed: () => door.consumed,
    peers: () => peers.map((id) => ({ id, state: links.peerState(id) })),
    callsInFlight: () => grpc.callsInFlight,
    requestBytesInFlight: () => grpc.requestBytesInFlight,
    unsentBytes: () => grpc.unsentBytes,
    storage: () => storage.store.statistics(),
  });
}

/** Resolves when the node is registered and has its replicas. */
async function untilReady({ clock, signal }: NodeOptions, { meta, faults }: Shards): Promise<void> {
  while (!meta.ready) {
    // Without the meta state this node would never be ready.
    const fault = faults.get(META_SHARD);
    if (fault !== undefined) throw fault;
    if (signal.aborted) throw new RefusalError('SHUTTING_DOWN', 'the node was stopped before it was ready');
    await new Promise<void>((resolve) => clock.after(READY_LOOK_MILLISECONDS, resolve));
  }
}
