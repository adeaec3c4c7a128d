/**
 * What Prometheus reads. Most values are read only when Prometheus asks for them, so they cost
 * nothing between two scrapes. A test copies the help texts into docs/reference/metrics.md.
 */

import { type Clock, META_SHARD, type Shard, type ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { Counter, collectDefaultMetrics, Registry } from 'prom-client';
import { renewSurveys } from '../../contracts/backlog-survey.ts';
import type { TopicView } from '../../contracts/cluster.ts';
import { TROUBLES } from '../../contracts/fitness.ts';
import type { Partition } from '../../contracts/partition.ts';
import { NAMED_WRITERS_MAX } from '../../meta/model.ts';
import { COMMIT } from '../../runtime/commit.ts';
import { timeSlices } from '../../runtime/time-slices.ts';
import { VERSION } from '../../runtime/version.ts';
import type { GrpcServer } from '../../server/grpc-server.ts';
import type { Security } from '../security.ts';
import type { OpenNode } from '../wiring.ts';
import { backupMetrics } from './backup-metrics.ts';
import { credentialMetrics } from './credential-metrics.ts';
import { Durations } from './durations.ts';
import { memoryMetrics } from './memory-metrics.ts';
import {
  by,
  byEach,
  counter,
  gauge,
  type Labels,
  type PulledMetric,
  type Sample,
  type Series,
  textInSteps,
} from './pulled-metrics.ts';
import { relayMetrics } from './relay-metrics.ts';
import type { StallRecord } from './stall-record.ts';
import { subscriptionMetrics } from './subscription-metrics.ts';

/** Where the values come from. */
interface MetricSources extends OpenNode {
  readonly security: Security;
  readonly grpc: GrpcServer;
  readonly stalls: StallRecord;
}

/** Milliseconds between two looks at the event loop's delay. */
const LOOP_MILLISECONDS = 50;

/** Registers all metrics of a node; `scrape` gives them as text. */
export class NodeMetrics {
  readonly #registry = new Registry();
  readonly #pulled: readonly PulledMetric[];
  readonly #clock: Clock;
  readonly #partitions: OpenNode['partitions'];
  readonly #refused: Counter<'method' | 'code'>;
  readonly #fsync: Durations;
  readonly #produce: Durations;

  constructor(sources: MetricSources, clock: Clock) {
    this.#clock = clock;
    this.#partitions = sources.partitions;
    collectDefaultMetrics({ register: this.#registry, eventLoopMonitoringPrecision: LOOP_MILLISECONDS });
    this.#refused = new Counter({
      name: 'seriatim_refused_requests_total',
      help: 'Calls answered with an error, by method and code.',
      labelNames: ['method', 'code'],
      registers: [this.#registry],
    });
    this.#fsync = new Durations({
      name: 'seriatim_fsync_duration_seconds',
      help: 'Time of one durable write of the journal.',
      buckets: [0.0005, 0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 5],
      registers: [this.#registry],
    });
    this.#produce = new Durations({
      name: 'seriatim_produce_duration_seconds',
      help: 'Time from a produce request to its response. Refused requests are not counted.',
      buckets: [0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10],
      registers: [this.#registry],
    });
    this.#pulled = [
      buildMetric(),
      ...routingMetrics(sources),
      ...shardMetrics(sources),
      ...fitnessMetrics(sources),
      ...memoryMetrics(sources),
      ...stallMetrics(sources),
      ...timerMetrics(sources),
      ...idMetrics(sources),
      ...backupMetrics(sources.state, sources.clock),
      ...relayMetrics(sources.state, sources.clock),
      ...trafficMetrics(sources),
      ...peerMetrics(sources),
      accessMetric(sources.security),
      ...credentialMetrics(sources.security, clock),
      ...timeMetrics(sources),
      ...subscriptionMetrics(sources),
    ];
  }

  /** A call was refused. */
  refused(method: string, error: unknown): void {
    const code = error instanceof RefusalError ? error.code : 'INTERNAL';
    this.#refused.inc({ method: method.slice(method.lastIndexOf('/') + 1), code });
  }

  /** A produce request was answered after this time. */
  produced(milliseconds: number): void {
    this.#produce.add(milliseconds);
  }

  /** A sync of the journal took this long. */
  synced(milliseconds: number): void {
    this.#fsync.add(milliseconds);
  }

  async scrape(): Promise<{ readonly contentType: string; readonly body: string }> {
    const slices = timeSlices(this.#clock, 'metrics');
    this.#clock.work?.begin('admin');
    await renewSurveys(this.#clock, slices, this.#partitions.all());
    let body = '';
    for (const { name } of this.#registry.getMetricsAsArray()) {
      this.#clock.work?.begin('admin');
      if (slices.over) await slices.next();
      body += `${await this.#registry.getSingleMetricAsString(name)}\n`;
    }
    for (const metric of this.#pulled) {
      this.#clock.work?.begin('admin');
      if (slices.over) await slices.next();
      body += `${await slices.run(textInSteps(metric))}\n`;
    }
    return { contentType: this.#registry.contentType, body };
  }
}

function buildMetric(): PulledMetric {
  return gauge(
    'seriatim_build_info',
    'Always 1. The labels `version` and `commit` name the program of this node. The commit is empty if the build did not know it.',
    by(['version', 'commit'], () => [[{ version: VERSION, commit: COMMIT }, 1]]),
  );
}

function routingMetrics({ api, leaders, meta, partitions, state }: MetricSources): PulledMetric[] {
  const leader = (shard: ShardId): number => leaders.leader(shard)?.node ?? 0;
  const loadsOf = ({ id, name: topic }: TopicView): Sample[] =>
    state.loads(id).map((load, partition) => [{ topic, partition }, load]);
  const sleepingOf = ({ name: topic, partitions: all }: TopicView): Sample[] =>
    all.flatMap(({ partition, shard }): Sample[] => {
      const count = partitions.get(shard)?.sleepingCount();
      return count === undefined ? [] : [[{ topic, partition }, count]];
    });
  const leadersOf = ({ name: topic, partitions }: TopicView): Sample[] =>
    partitions.map(({ partition, shard }) => [{ topic, partition }, leader(shard)]);
  const byTopic = (samplesOf: (topic: TopicView) => Sample[]): Series =>
    byEach(['topic', 'partition'], () => state.topics(), samplesOf);
  return [
    gauge('seriatim_total_mapped_groups', 'Message groups that have a route, in all topics together.', () =>
      state.topics().reduce((sum, topic) => sum + state.routeCount(topic.id), 0),
    ),
    gauge(
      'seriatim_partition_loads',
      'Message groups that are awake, and routed to a partition.',
      byTopic(loadsOf),
    ),
    gauge(
      'seriatim_sleeping_groups',
      'Message groups that sleep in a partition with a replica on this node.',
      byTopic(sleepingOf),
    ),
    gauge(
      'seriatim_groups_max',
      'Maximum number of message groups of a topic that are awake.',
      by(['topic'], () => state.topics().map((topic) => [{ topic: topic.name }, topic.groupsMax])),
    ),
    gauge(
      'seriatim_partition_leader',
      'Id of the node that leads a partition, as far as this node knows; 0 if it knows no leader.',
      by(['topic', 'partition'], function* () {
        yield [{ topic: '', partition: 'meta' }, leader(META_SHARD)];
        yield* byTopic(leadersOf).samples();
      }),
    ),
    counter(
      'seriatim_unrouted_groups_total',
      'Message groups that got no route, by error code. Their messages were refused.',
      by(['code'], () => [...api.produced.unrouted].map(([code, groups]) => [{ code }, groups])),
    ),
    gauge(
      'seriatim_routing_cache_hit_rate',
      'How often this node found the route of a group in its own table, as a share of all look-ups since the start, from 0 to 1.',
      () => meta.router.hitRate(),
    ),
    gauge(
      'seriatim_cleanup_execution_time',
      'Seconds that the last search for unused message groups took; 0 if there was no search yet.',
      () => partitions.cleanupMilliseconds / 1_000,
    ),
  ];
}

function shardMetrics(sources: MetricSources): PulledMetric[] {
  const { host } = sources;
  const labels = ['shard', 'topic', 'partition'];
  const byShard = (value: (status: ReturnType<Shard['status']>) => number): Series =>
    byEach(
      labels,
      () => host.shards(),
      (shard) => [[shardLabels(sources, shard), value(shard.status())]],
    );
  const of = (figure: 'highWatermark' | 'lowWatermark' | 'appendedBytes'): Series =>
    byPartition(sources, (one) => one[figure]);
  const leads = byShard(({ role }) => Number(role === 'leader'));
  const term = byShard((status) => status.term);
  const commit = byShard((status) => status.commit);
  const applied = byShard((status) => status.applied);
  return [
    gauge('seriatim_is_leader', '1 if this node leads the shard.', leads),
    gauge('seriatim_term', 'Raft term.', term),
    gauge('seriatim_commit_index', 'Highest log index that this node knows to be committed.', commit),
    gauge('seriatim_applied_index', 'Highest log index that this node has applied.', applied),
    gauge(
      'seriatim_follower_lag',
      'Log entries that a follower lacks, as its leader sees it.',
      byEach(
        [...labels, 'replica'],
        () => host.shards(),
        (shard) => followerLag(sources, shard),
      ),
    ),
    gauge(
      'seriatim_high_watermark',
      'Offset after the last message of a partition that clients can read on this node.',
      of('highWatermark'),
    ),
    gauge(
      'seriatim_low_watermark',
      'Offset of the oldest message of a partition that this node still stores.',
      of('lowWatermark'),
    ),
    counter(
      'seriatim_partition_appended_bytes_total',
      'Bytes appended to a partition while this node led it, before compression.',
      of('appendedBytes'),
    ),
    gauge(
      'seriatim_entry_cache_bytes',
      'Applied log entries in memory, for all shards together; at most `entryCacheBytesMax`.',
      () => host.cachedBytes(),
    ),
    counter(
      'seriatim_pauses_total',
      'Times this process was paused since its start.',
      () => host.pauses().count,
    ),
  ];
}

const fitnessMetrics = ({ fitness }: MetricSources): PulledMetric[] => [
  gauge(
    'seriatim_node_unfit',
    '1 while this node sends clients to other nodes, by `reason`.',
    by(['reason'], () =>
      Object.keys(TROUBLES).map((reason) => [{ reason }, Number(reason === fitness.trouble)]),
    ),
  ),
];

function stallMetrics({ stalls }: MetricSources): PulledMetric[] {
  const of = (figure: 'count' | 'milliseconds', unit = 1): Series =>
    by(['kind'], () => [...stalls.totals].map(([kind, total]) => [{ kind }, total[figure] / unit]));
  return [
    counter(
      'seriatim_stalls_total',
      'Stalls of the event loop of 50 ms or more since the node became ready, by `kind` of work.',
      of('count'),
    ),
    counter(
      'seriatim_stall_seconds_total',
      'Time of the stalls of the event loop, by `kind` of work.',
      of('milliseconds', 1_000),
    ),
  ];
}

function timerMetrics(sources: MetricSources): PulledMetric[] {
  const of = (figure: 'pending' | 'bytes' | 'fired' | 'overdueMilliseconds', unit = 1): Series =>
    byPartition(sources, (one) => one.timerFigures()[figure] / unit);
  const overdue = of('overdueMilliseconds', 1_000);
  return [
    gauge('seriatim_pending_timers', 'Timers of a partition that have not fired yet.', of('pending')),
    gauge(
      'seriatim_pending_timer_bytes',
      'Bytes of the names and messages of the pending timers of a partition.',
      of('bytes'),
    ),
    counter(
      'seriatim_fired_timers_total',
      'Timers that fired while this node led the partition.',
      of('fired'),
    ),
    gauge(
      'seriatim_timer_overdue_seconds',
      'Seconds since the due time of the earliest timer of a partition that has not fired yet. It is 0 if no timer is due. It also rises while the topic holds its timers.',
      overdue,
    ),
  ];
}

function idMetrics(sources: MetricSources): PulledMetric[] {
  const of = (figure: 'count' | 'bytes'): Series => byPartition(sources, (one) => one.idFigures()[figure]);
  const heldIn = (one: Partition): Sample[] =>
    (one.dispatch.leads ? one.idHolders() : []).flatMap(({ subscription: id, ratio }): Sample[] => {
      const subscription = sources.state.subscriptionById(id)?.name;
      return subscription === undefined
        ? []
        : [[{ ...shardLabels(sources, one.shard), subscription }, ratio]];
    });
  return [
    gauge('seriatim_remembered_ids', 'Ids of sends that a partition remembers.', of('count')),
    gauge('seriatim_remembered_id_bytes', 'Memory of the ids that a partition remembers.', of('bytes')),
    gauge(
      'seriatim_held_ids_ratio',
      'Ids that stay beyond their window because a `subscription` has not run their steps, as an estimated share of 2,000,000 in the partition or of 360,000 in one group. Only the leader reports it, and only above 0.',
      byEach(['topic', 'partition', 'subscription'], () => sources.partitions.all(), heldIn),
    ),
    gauge(
      'seriatim_producer_names_ratio',
      'Producer names that the cluster knows, as a share of its limit. At 1 it refuses new names.',
      () => sources.state.producerNameCount / NAMED_WRITERS_MAX,
    ),
  ];
}

function trafficMetrics({ api: { produced }, grpc, storage }: MetricSources): PulledMetric[] {
  const disk = () => storage.store.statistics();
  return [
    counter(
      'seriatim_appended_messages_total',
      'Messages in produce requests since the start.',
      () => produced.messages,
    ),
    counter(
      'seriatim_appended_bytes_total',
      'Bytes of produce requests since the start.',
      () => produced.bytes,
    ),
    counter('seriatim_produce_requests_total', 'Produce requests since the start.', () => produced.requests),
    counter('seriatim_journal_flushes_total', 'Flushes of the journal.', () => disk().journal.flushes),
    counter('seriatim_journal_bytes_total', 'Bytes written to the journal.', () => disk().journal.bytes),
    counter(
      'seriatim_damaged_segments_total',
      'Segments found damaged or missing on disk.',
      () => disk().damage.found,
    ),
    counter(
      'seriatim_repaired_segments_total',
      'Damaged segments that were restored from other replicas.',
      () => disk().damage.restored,
    ),
    gauge(
      'seriatim_segments_to_repair',
      'Damaged segments that wait to be restored.',
      () => disk().damage.waiting,
    ),
    gauge(
      'seriatim_journal_file_bytes',
      'Bytes of journal files on disk, including spare files.',
      () => disk().journalFileBytes + disk().journal.spareBytes,
    ),
    gauge('seriatim_free_bytes', 'Free bytes on the disk of the data directory.', () => disk().freeBytes),
    gauge('seriatim_calls_in_flight', 'Calls being handled, streams included.', () => grpc.callsInFlight),
    gauge(
      'seriatim_request_bytes_in_flight',
      'Bytes of produce requests being handled.',
      () => grpc.requestBytesInFlight,
    ),
    gauge(
      'seriatim_unsent_bytes',
      'Bytes of responses that clients have not read yet, or that are reserved for them.',
      () => grpc.unsentBytes,
    ),
  ];
}

const peerMetrics = ({ links, members, paths }: MetricSources): PulledMetric[] => [
  gauge(
    'seriatim_peer_up',
    '1 if the direct link to another node is up.',
    by(['node'], () => members.peers().map((node) => [{ node }, Number(links.peerState(node) === 'up')])),
  ),
  gauge(
    'seriatim_peer_detour',
    'Id of the node that forwards the traffic to another node; 0 if there is no detour.',
    by(['node'], () => members.peers().map((node) => [{ node }, paths.via(node) ?? 0])),
  ),
];

function accessMetric({ audit }: Security): PulledMetric {
  return counter(
    'seriatim_refused_access_total',
    'Calls and connections that were refused for their credentials, rights or limits.',
    by(['action', 'code'], () => [...audit.counts.values()].map(({ count, ...labels }) => [labels, count])),
  );
}

const timeMetrics = ({ clock, members, paths }: MetricSources): PulledMetric[] => [
  gauge(
    'seriatim_clock_offset_seconds',
    "How far the machine's clock is ahead of the time that the node uses.",
    () => clock.health().offset / 1_000,
  ),
  gauge('seriatim_clock_disputed', '1 if there is no majority of nodes whose clocks agree.', () => {
    if (clock.health().isDisputed) return 1;
    // A node that reaches no majority can't compare enough clocks.
    const peers = members.votingPeers();
    const reached = peers.filter((peer) => paths.peerState(peer) === 'up');
    return 2 * (reached.length + 1) > peers.length + 1 ? 0 : null;
  }),
  gauge(
    'seriatim_clock_jump_seconds',
    'How far the time of the node jumped ahead in the last hour; 0 if it did not jump.',
    () => clock.health().jump / 1_000,
  ),
];

const byPartition = (sources: MetricSources, value: (partition: Partition) => number): Series =>
  byEach(
    ['shard', 'topic', 'partition'],
    () => sources.partitions.all(),
    (one) => [[shardLabels(sources, one.shard), value(one)]],
  );

function shardLabels({ state }: MetricSources, shard: Shard): Labels {
  if (shard.id === META_SHARD) return { shard: shard.id, topic: '', partition: 'meta' };
  const owner = state.shardOwner(shard.id);
  return { shard: shard.id, topic: owner?.topic.name ?? '', partition: owner?.partition.partition ?? '' };
}

function followerLag(sources: MetricSources, shard: Shard): Sample[] {
  const status = shard.status();
  if (status.role !== 'leader') return [];
  return status.progress
    .filter((progress) => progress.replica !== status.replica)
    .map((progress) => [
      { replica: progress.replica, ...shardLabels(sources, shard) },
      Math.max(0, status.last - progress.match),
    ]);
}
