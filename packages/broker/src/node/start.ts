/** Wires a node. Each step starts one part and says how to stop it; a stop goes backwards. */

import { randomUUID } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { META_SHARD } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { nodeFileSystem } from '@seriatim/storage';
import type { FrontDoor } from '../api/front-door.ts';
import { StopList } from '../runtime/stop-list.ts';
import { GrpcServer } from '../server/grpc-server.ts';
import { HttpApi } from '../server/http-api.ts';
import { grpcSettings } from './config/grpc-settings.ts';
import { keepReserveWhenRoom, releaseReserve } from './disk/disk-reserve.ts';
import { openStorage } from './disk/open-storage.ts';
import { handOverLeaderships } from './hand-over.ts';
import { takePart } from './joining.ts';
import { NodeMetrics } from './metrics/metrics.ts';
import { nodeHealth } from './metrics/node-health.ts';
import { openPage, type Page } from './metrics/node-page.ts';
import { openPeerLinks } from './peers.ts';
import { watchReadiness } from './readiness.ts';
import { openSecurity, type Security } from './security.ts';
import {
  type Ground,
  type Machine,
  type NodeOptions,
  openApi,
  openDoor,
  openGround,
  openShards,
  type Shards,
} from './shards.ts';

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
    const ground = openGround(options, stops, await openMachine(options, stops, page, security));
    security.audit.stampWith(ground.clock);
    page.notReady = 'the node waits for the other nodes; its log says which ones it has not reached, and why';
    const tell = (state: string): void => {
      page.notReady = state;
    };
    const part = await takePart({ ...options, ...ground, tell }, options.signal);
    page.notReady = 'the node is being registered and opens its replicas';
    const shards = await openShards(options, stops, ground, part);
    await openFront(options, stops, page, { ...ground, security }, shards);
    return { stop: () => stops.stop() };
  } catch (error) {
    await stops.stop();
    throw error;
  }
}

async function openMachine(
  options: NodeOptions,
  stops: StopList,
  page: Page,
  security: Security,
): Promise<Machine> {
  const { clock, config, log } = options;
  await releaseReserve(nodeFileSystem(), config.dataDirectory);
  const storage = await openStorage({
    ...options,
    onSync: (milliseconds) => page.metrics?.synced(milliseconds),
  });
  stops.add('storage', () => storage.store.close());
  const stopReserving = await keepReserveWhenRoom({
    files: nodeFileSystem(),
    directory: config.dataDirectory,
    clock,
    hasRoom: () => storage.store.status() === 'ok',
    onFailure: (error) => log.warn({ err: error }, 'no space is reserved for a start on a full disk'),
  });
  stops.add('reserve', stopReserving);
  const pidFile = join(config.dataDirectory, PID_FILE);
  await writeFile(pidFile, `${process.pid}\n`);
  stops.add('pid file', () => rm(pidFile, { force: true }));

  const links = await openPeerLinks(config, storage, log, security);
  stops.add('peer links', () => links.close());
  return { storage, links, random: Math.random, token: randomUUID };
}

async function openFront(
  options: NodeOptions,
  stops: StopList,
  page: Page,
  ground: Ground & { readonly security: Security },
  shards: Shards,
): Promise<void> {
  const { config, clock, log } = options;
  const { security, storage } = ground;
  const { clusterId, isNew, host, state, meta } = shards;
  const { door, ports } = openDoor(options, ground, shards, (milliseconds) =>
    page.metrics?.produced(milliseconds),
  );
  security.guard.cluster = { state, storedId: clusterId, isNew };
  const api = openApi(ground, shards, { door, ports }, () => nodeHealth(config, storage, security));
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
  stops.add('clients', async () => {
    grpc.serve(false);
    page.notReady = 'the node is shutting down';
    const left = await handOverLeaderships(host, clock, config.shutdownMilliseconds * HAND_OVER_PART);
    if (left > 0) log.warn({ shards: left }, 'no other node took over these leaderships');
    door.close();
    await grpc.drain(config.shutdownMilliseconds * DRAIN_PART);
  });

  await untilReady(options, shards);
  security.guard.lookUpIn({ identities: () => state.access, catchUp: ports.catchUp });
  security.audit.storeWith((batch, events) => meta.access.record(batch, events));
  stops.add('readiness', watchReadiness(ports, meta, page, log));
  grpc.serve(true);
  log.info({ client: config.listen.client, bootNumber: storage.bootNumber, clusterId }, 'ready');
}

function openMetrics(
  { clock }: NodeOptions,
  { clock: time, security, storage, links, leaders, members }: Ground & { readonly security: Security },
  { host, state, meta, partitions }: Shards,
  door: FrontDoor,
  grpc: GrpcServer,
): NodeMetrics {
  return new NodeMetrics({
    clock,
    clockHealth: () => time.health(),
    view: state,
    leaders,
    host,
    partitions,
    security,
    routingHitRate: () => meta.router.hitRate(),
    produced: () => door.counters,
    definitions: state,
    consumed: () => door.consumed,
    peers: () => members.peers().map((id) => ({ id, state: links.peerState(id) })),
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
