import type { NodeId, ShardHost } from '@seriatim/multiraft';
import { DEFAULT_LIMITS } from '@seriatim/protocol';
import { nodeOfSession, WorkStreams } from '@seriatim/work';
import { AuditLog } from '../access/audit-log.ts';
import { Caller } from '../access/caller.ts';
import { ANYBODY } from '../access/guard.ts';
import { Quota } from '../access/quota.ts';
import { handlerTimers } from '../api/admin/timers.ts';
import { Api } from '../api/api.ts';
import type { ApiContext } from '../api/context.ts';
import { FencedCalls } from '../api/fenced-calls.ts';
import { DeadLetterProducer } from '../api/produce/dead-letters.ts';
import { emitWriter } from '../api/produce/emits.ts';
import { type BackupPorts, serveBackups } from '../backup/service.ts';
import type { OpenReplica } from '../control/member/placement-watcher.ts';
import { MetaService, type MetaServiceOptions } from '../control/service.ts';
import { LeaderAdministration, serveAdministration } from '../partition-calls/administration.ts';
import { askOtherReplicas, findSleeping, placeOfGroup } from '../partition-calls/sleeping-groups.ts';
import { COMMIT } from '../runtime/commit.ts';
import type { Logger } from '../runtime/log.ts';
import { VERSION } from '../runtime/version.ts';
import type { NodeConfig } from './config/config.ts';
import { tellLostState } from './disk/lost-state.ts';
import {
  type DiskSpace,
  NodePartitions,
  type PartitionPorts,
  type PartitionStorage,
  type ReplicaServices,
} from './node-partitions.ts';

/** What the services get from consensus and storage. */
interface Foundation
  extends Pick<
      MetaServiceOptions,
      'node' | 'clock' | 'calls' | 'leaders' | 'alive' | 'token' | 'processToken' | 'state'
    >,
    Pick<
      MetaServiceOptions,
      'knownNodes' | 'bootNumber' | 'metaReplica' | 'diskHasRoom' | 'isReplaying' | 'onReplaced'
    >,
    Pick<MetaServiceOptions, 'awaitsRepair' | 'diskLevel' | 'repairedSegments' | 'olderLevel'>,
    Pick<ApiContext, 'fitness' | 'health' | 'memory' | 'onProduced'>,
    PartitionPorts,
    Partial<Pick<ApiContext, 'admitRelayed'>> {
  readonly config: NodeConfig;
  readonly log: Logger;
  readonly clusterId: string;
  readonly random: () => number;
  /** The meta shard is open in it already, with `state`. */
  readonly host: ShardHost;
  readonly disk: PartitionStorage;
  /** What backups read. */
  readonly storage: BackupPorts['storage'];
  /** Milliseconds for which the event loop has worked since the start. */
  readonly busyMilliseconds?: () => number;
  /** True while most nodes agree on the time. */
  readonly clockTrusted: () => boolean;
  /** What the node registers. Default: the values of this build and process. */
  readonly program?: { readonly commit: string; readonly pid: number };
}

/** What the opening of a replica needs of consensus. */
interface OpenerPorts extends Pick<Foundation, 'host' | 'log'> {
  /** For how many milliseconds a node has been silent; 0: it answers. */
  readonly silenceOf: (node: NodeId) => number;
}

/** What a node offers above consensus and storage. */
export interface Services {
  readonly meta: MetaService;
  readonly partitions: NodePartitions;
  readonly api: Api;
  readonly workers: WorkStreams;
  readonly context: ApiContext;
  /** A caller with all rights, for a program that runs the node without a server. */
  readonly caller: Caller;
}

/**
 * Connects partitions, control and the API. Each part knows only the parts that are made before it.
 * Nothing runs until `meta` is started with a {@link replicaOpener}.
 */
export function openServices(foundation: Foundation): Services {
  const { busyMilliseconds = () => 0, clock, config, host, log, node } = foundation;
  const partitions = new NodePartitions({
    ...foundation,
    retentionMs: config.retentionCheckMilliseconds,
    timersPerSecondMax: config.timersPerSecondMax,
  });
  const ports = { ...foundation, partitions };
  const administration = new LeaderAdministration(ports);
  serveAdministration(ports);
  const { commit, pid } = foundation.program ?? { commit: COMMIT, pid: process.pid };
  const meta = new MetaService({
    ...foundation,
    administration,
    findSleeping: (topic, names, deadline) => findSleeping(ports, topic, names, deadline),
    found: new Map(foundation.disk.recovered.map(({ shard, replica }) => [shard, replica])),
    shard: (id) => host.get(id),
    highWatermark: (id) => partitions.get(id)?.highWatermark ?? 0,
    gathering: config.spreadLeaders
      ? undefined
      : {
          node,
          busyMilliseconds,
          appliedLoad: (id) => partitions.get(id)?.appliedLoad,
          storedBytes: (id) => partitions.get(id)?.storedBytes ?? 0,
          freeBytes: () => foundation.health().freeBytes,
        },
    cluster: { id: foundation.clusterId, nodes: config.peers.map(({ id }) => id as NodeId) },
    registration: {
      clientAddress: config.advertise.client,
      peerAddress: config.advertise.peer,
      version: VERSION,
      commit,
      machine: config.machine,
      zone: config.zone,
      pid,
    },
    close: (shard) => partitions.close(shard),
    remove: (shard) => partitions.remove(shard),
    onEvent: (event) => log.info({ room: 'meta' }, event),
  });
  const limits = { ...DEFAULT_LIMITS, ...config.limits };
  const { catchUp, submitChecked } = meta.context;
  const caller = new Caller(ANYBODY, '', new Quota(clock, ANYBODY), new AuditLog(node, clock, () => {}));
  const { admitRelayed = () => ({ caller, release: () => {} }) } = foundation;
  const shared = { ...foundation, administration, admitRelayed, catchUp, submitChecked, partitions, limits };
  const { access, admin, assigner, awakeGroups, fences, nodes, operations, router, subscriptions } = meta;
  const context = {
    ...shared,
    access,
    admin,
    assigner,
    awakeGroups,
    fences,
    fencedCalls: new FencedCalls({ ...shared, fences }),
    metaActions: meta.actions,
    nodes,
    operations,
    quietTopics: partitions.quietTopics,
    router,
    subscriptions,
  };
  const workers = new WorkStreams(clock, foundation.random);
  const api = new Api(context, serveBackups(context), workers);
  return { meta, partitions, api, workers, context, caller };
}

/** Opens replicas, and connects each one to the services of its node. */
export function replicaOpener(
  { host, log, silenceOf }: OpenerPorts,
  { api, context, meta, partitions }: Services,
  space: DiskSpace,
): OpenReplica {
  const { administration, catchUp, node, state } = context;
  const services: ReplicaServices = {
    space,
    catchUp,
    emits: emitWriter(context),
    deadLetters: new DeadLetterProducer({
      state,
      produce: (request, deadline) => api.produce('OrderedProduce', null, request, deadline),
    }),
    removeRoutes: (...removal) => meta.removeRoutes(...removal),
    partitionOf: async (topic, group) => (await placeOfGroup(context, topic, group))?.partition ?? -1,
    askOtherReplicas: (shard, names, applied) => askOtherReplicas(context, { shard, names, applied }),
    askHandlerTimers: (question, deadline) => handlerTimers(context, question, deadline),
    movesAt: (shard) => administration.at(shard),
    sessionSilence: (session) => silenceOf((nodeOfSession(session) ?? node) as NodeId),
  };
  return async (replica) => {
    await partitions.open(replica, services);
    if (host.get(replica.partition.shard)?.status().awaitsImage === true) tellLostState(log, replica);
  };
}
