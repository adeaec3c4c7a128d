/** Starts a node in a process: gives the wiring its files and sockets, and opens the servers. */

import { randomUUID } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { META_SHARD } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { LevelIndexStore, nodeFileSystem } from '@seriatim/storage';
import { STARTING, whyGated } from '../control/earlier/gate.ts';
import { isBelowFloor } from '../meta/levels.ts';
import { HeapWatch } from '../runtime/heap-watch.ts';
import { StopList } from '../runtime/stop-list.ts';
import { GrpcServer } from '../server/grpc-server.ts';
import { HttpApi } from '../server/http-api.ts';
import { grpcSettings } from './config/grpc-settings.ts';
import { memorySize } from './config/memory-size.ts';
import { keepReserveWhenRoom, releaseReserve } from './disk/disk-reserve.ts';
import { openStorage } from './disk/open-storage.ts';
import { openTimerSpill } from './disk/timer-spill.ts';
import { MemoryGauge } from './memory/memory-gauge.ts';
import { processMemory } from './memory/process-memory.ts';
import { NodeMetrics } from './metrics/metrics.ts';
import { openPage, type Page } from './metrics/node-page.ts';
import { StallRecord } from './metrics/stall-record.ts';
import { THIS_PROCESS, WatchedClock } from './metrics/watched-clock.ts';
import { openPeerLinks } from './peers.ts';
import { watchReadiness } from './readiness.ts';
import { openSecurity, type Security } from './security.ts';
import { stopServing } from './stop-serving.ts';
import { type Machine, type NodeOptions, type OpenNode, openNode } from './wiring.ts';

/** A node that runs. */
export interface RunningNode {
  /** Hands over, finishes what is under way, and closes everything. */
  stop(): Promise<void>;
}

/** What a test node has in place of the usual parts. No setting leads here. */
export interface TestParts extends Pick<Machine, 'links' | 'openClock'> {
  /** Takes over the gRPC server, which opens no port. Returns the function that closes it. */
  readonly serve: (grpc: GrpcServer, node: OpenNode) => () => void;
}

interface WatchedOptions extends NodeOptions {
  readonly clock: WatchedClock;
  readonly stalls: StallRecord;
}

/** Name of the file with the process id, in the data directory. */
export const PID_FILE = 'node.pid';
const INDEX_DIRECTORY = 'group-index';

const READY_LOOK_MILLISECONDS = 5;

/**
 * Starts a node; resolves when it takes requests. Rejects, with everything stopped again, when it
 * can't.
 */
export async function startNode(given: NodeOptions, test?: TestParts): Promise<RunningNode> {
  const stalls = new StallRecord(given.clock, given.log);
  const clock = new WatchedClock(given.clock, THIS_PROCESS, (kind, time) => stalls.add(kind, time));
  const options = { ...given, clock, stalls };
  const stops = new StopList((part, error) => options.log.warn({ part, err: error }, 'stopping failed'));
  try {
    const security = await openSecurity(options, stops);
    const page = await openPage(options, stops, security);
    const node = await openNode(options, stops, await openMachine(options, stops, page, security, test));
    await serve(options, stops, page, security, node, test);
    // The result of a user's test must not depend on the load of the machine.
    if (test === undefined) stalls.start();
    return { stop: () => stops.stop() };
  } catch (error) {
    await stops.stop();
    throw error;
  }
}

async function openMachine(
  options: WatchedOptions,
  stops: StopList,
  page: Page,
  security: Security,
  test: TestParts | undefined,
): Promise<Machine> {
  const { clock, config, log } = options;
  // It runs before the data is read, because a start makes much garbage.
  const gauge = test === undefined ? startGauge(options, stops) : undefined;
  await releaseReserve(nodeFileSystem(), config.dataDirectory);
  const storage = await openStorage({
    ...options,
    onSync: (milliseconds) => page.metrics?.synced(milliseconds),
  });
  stops.add('storage', () => storage.store.close());
  const indexStore = new LevelIndexStore({
    clock,
    directory: join(storage.directory, INDEX_DIRECTORY),
    hasRoom: () => storage.store.status() !== 'stop',
    onDiscarded: (reason) => log.warn({ reason }, 'the index of sleeping groups is built again from the log'),
  });
  stops.add('index', () => indexStore.close());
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

  const openLinks = async (): Promise<Machine['links']> => {
    const links = await openPeerLinks(config, storage, log, security);
    stops.add('peer links', () => links.close());
    return links;
  };
  return {
    storage,
    indexStore,
    timerSpill: openTimerSpill(options, stops, storage, memorySize(config)),
    links: test?.links ?? (await openLinks()),
    openClock: test?.openClock,
    random: Math.random,
    token: randomUUID,
    processToken: randomUUID(),
    tls: security.tls,
    credentialReport: security.credentialReport,
    admitRelayed: security.guard.admitRelayed,
    gauge,
    busyMilliseconds,
    recentStalls: () => options.stalls.recent(),
    onClock: (time) => security.audit.stampWith(time),
    tell: (state) => {
      page.notReady = state;
    },
    onProduced: (milliseconds) => page.metrics?.produced(milliseconds),
  };
}

const busyMilliseconds = (): number => performance.eventLoopUtilization().active;

function startGauge({ clock, config }: NodeOptions, stops: StopList): MemoryGauge {
  const gauge = new MemoryGauge({
    bytesMax: memorySize(config),
    busyMilliseconds,
    clock,
    process: processMemory(),
  });
  gauge.start();
  stops.add('memory gauge', () => gauge.stop());
  return gauge;
}

async function serve(
  options: WatchedOptions,
  stops: StopList,
  page: Page,
  security: Security,
  node: OpenNode,
  test: TestParts | undefined,
): Promise<void> {
  const { config, clock, log } = options;
  const { api, clusterId, context, isNew, meta, state, storage } = node;
  security.guard.cluster = { state, storedId: clusterId, isNew };
  const heap = new HeapWatch((start, milliseconds) => clock.collected(start, milliseconds));
  stops.add('heap watch', () => heap.stop());
  api.heapGuard.watch(heap);
  const grpc = new GrpcServer({
    ...security,
    ...grpcSettings(config),
    api,
    clock,
    onFailure: page.onFailure,
  });
  const { messageBytesMax } = config.limits;
  const http = new HttpApi({ api, clock, messageBytesMax, unsent: grpc.unsent });
  page.api = http;
  page.metrics = new NodeMetrics({ ...node, security, grpc, stalls: options.stalls }, clock);
  if (test === undefined) await grpc.listen();
  stops.add('grpc', test?.serve(grpc, node) ?? (() => grpc.close()));
  stops.add('clients', async () => {
    grpc.serve(false);
    page.notReady = 'the node is shutting down';
    await stopServing(node, clock, async (milliseconds) => {
      await Promise.all([grpc.finishCalls(milliseconds), http.finishCalls(milliseconds)]);
    });
  });

  await until(options, node, () => meta.isRegistered);
  // An operator needs them at the gate.
  security.guard.lookUpIn({ identities: () => state.access, catchUp: context.catchUp });
  await untilGatePassed(options, node, page);
  await until(options, node, () => meta.ready);
  security.audit.storeWith((batch, events) => meta.access.record(batch, events));
  stops.add('readiness', watchReadiness(context, meta, node.isReplaying, page, log));
  stops.add('trends', api.trends.start());
  grpc.serve(true);
  log.info({ client: config.listen.client, bootNumber: storage.bootNumber, clusterId }, 'ready');
}

/** Meanwhile the readiness page and the log say which nodes this one waits for. */
async function untilGatePassed(options: NodeOptions, node: OpenNode, page: Page): Promise<void> {
  const { state } = node;
  const opening = page.notReady;
  while (isBelowFloor(state)) {
    const reason = whyGated(state);
    page.notReady = reason;
    // The nodes of a new cluster register one after the other, which needs no warning.
    options.log[state.featureLevel === 0 || reason === STARTING ? 'info' : 'warn'](reason);
    await until(options, node, () => !isBelowFloor(state) || whyGated(state) !== reason);
  }
  page.notReady = opening;
}

/** Waits for a stage of the start. Rejects if the node stops first, or can never be ready. */
async function until(
  { clock, signal }: NodeOptions,
  { faults }: OpenNode,
  isDone: () => boolean,
): Promise<void> {
  while (!isDone()) {
    // Without the meta state this node would never be ready.
    const fault = faults.get(META_SHARD);
    if (fault !== undefined) throw fault;
    if (signal.aborted) throw new RefusalError('SHUTTING_DOWN', 'the node was stopped before it was ready');
    await new Promise<void>((resolve) => clock.after(READY_LOOK_MILLISECONDS, resolve));
  }
}
