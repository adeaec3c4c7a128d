/**
 * What Prometheus reads. Most values are read only when Prometheus asks for them, so they cost
 * nothing between two scrapes. A test keeps the documentation equal to the names here.
 */
import { type Clock, META_SHARD, type Shard, type ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { Counter, collectDefaultMetrics, Histogram, Registry } from 'prom-client';
import { timeSlices } from '../../runtime/time-slices.ts';
import type { GrpcServer } from '../../server/grpc-server.ts';
import type { Security } from '../security.ts';
import type { OpenNode } from '../wiring.ts';
import { type Labels, PulledMetrics, type Sample } from './pulled-metrics.ts';
import { addSubscriptionMetrics } from './subscription-metrics.ts';

/** Where the values come from. */
interface MetricSources extends OpenNode {
  readonly security: Security;
  readonly grpc: GrpcServer;
}

/** Milliseconds between two looks at the event loop's delay. */
const LOOP_MILLISECONDS = 50;

/** Registers all metrics of a node; `scrape` gives them as text. */
export class NodeMetrics {
  readonly #registry = new Registry();
  readonly #pulled = new PulledMetrics(this.#registry);
  readonly #clock: Clock;
  readonly #refused: Counter<'method' | 'code'>;
  readonly #fsync: Histogram;
  readonly #produce: Histogram;

  constructor(sources: MetricSources, clock: Clock) {
    this.#clock = clock;
    collectDefaultMetrics({ register: this.#registry, eventLoopMonitoringPrecision: LOOP_MILLISECONDS });
    this.#refused = new Counter({
      name: 'seriatim_refused_requests_total',
      help: 'Calls answered with an error, by method and code.',
      labelNames: ['method', 'code'],
      registers: [this.#registry],
    });
    this.#fsync = new Histogram({
      name: 'seriatim_fsync_duration_seconds',
      help: 'Time of one durable write of the journal.',
      buckets: [0.0005, 0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 5],
      registers: [this.#registry],
    });
    this.#produce = new Histogram({
      name: 'seriatim_produce_duration_seconds',
      help: 'Time from a produce request to its response, without refused requests.',
      buckets: [0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10],
      registers: [this.#registry],
    });
    this.#routing(sources);
    this.#shards(sources);
    this.#traffic(sources);
    this.#access(sources);
    this.#time(sources);
    addSubscriptionMetrics(this.#pulled, sources.context, sources.api.consumed);
  }

  /** A call was refused. */
  refused(method: string, error: unknown): void {
    const code = error instanceof RefusalError ? error.code : 'INTERNAL';
    this.#refused.inc({ method: method.slice(method.lastIndexOf('/') + 1), code });
  }

  /** A produce request was answered after this time. */
  produced(milliseconds: number): void {
    this.#produce.observe(milliseconds / 1_000);
  }

  /** A sync of the journal took this long. */
  synced(milliseconds: number): void {
    this.#fsync.observe(milliseconds / 1_000);
  }

  async scrape(): Promise<{ readonly contentType: string; readonly body: string }> {
    const slices = timeSlices(this.#clock, 'metrics');
    let body = '';
    for (const { name } of this.#registry.getMetricsAsArray()) {
      if (slices.over) await slices.next();
      body += `${await this.#registry.getSingleMetricAsString(name)}\n`;
    }
    return { contentType: this.#registry.contentType, body };
  }

  #routing({ api: { produced }, leaders, meta, partitions, state: view }: MetricSources): void {
    this.#pulled.gauge(
      'seriatim_total_mapped_groups',
      'Message groups that have a route, all topics.',
      [],
      () => [[{}, view.topics().reduce((sum, topic) => sum + view.routeCount(topic.id), 0)]],
    );
    this.#pulled.gauge(
      'seriatim_partition_loads',
      'Message groups routed to a partition.',
      ['topic', 'partition'],
      () =>
        view
          .topics()
          .flatMap((topic) =>
            view.loads(topic.id).map((load, partition): Sample => [{ topic: topic.name, partition }, load]),
          ),
    );
    this.#pulled.gauge('seriatim_groups_max', 'Most message groups that a topic may have.', ['topic'], () =>
      view.topics().map((topic) => [{ topic: topic.name }, topic.groupsMax]),
    );
    this.#pulled.gauge(
      'seriatim_partition_leader',
      'Node that leads a partition, as this node knows; 0: none.',
      ['topic', 'partition'],
      () => {
        const leader = (shard: ShardId): number => leaders.leader(shard)?.node ?? 0;
        const all = view
          .topics()
          .flatMap((topic) =>
            topic.partitions.map(
              ({ partition, shard }): Sample => [{ topic: topic.name, partition }, leader(shard)],
            ),
          );
        return [[{ topic: '', partition: 'meta' }, leader(META_SHARD)], ...all];
      },
    );
    this.#pulled.counters(
      'seriatim_unrouted_groups_total',
      'Message groups that got no route, by the reason: their messages were refused.',
      ['code'],
      () => [...produced.unrouted].map(([code, groups]) => [{ code }, groups]),
    );
    this.#pulled.gauge(
      'seriatim_routing_cache_hit_rate',
      'Part of the group look-ups that the local route table answered, 0 to 1, since the start.',
      [],
      () => [[{}, meta.router.hitRate()]],
    );
    this.#pulled.gauge(
      'seriatim_cleanup_execution_time',
      'Seconds that the last search for unused message groups took; 0: there was none.',
      [],
      () => [[{}, partitions.cleanupMilliseconds / 1_000]],
    );
  }

  #shards(sources: MetricSources): void {
    const { host } = sources;
    const each = (value: (shard: Shard) => number) => (): Sample[] =>
      [...host.shards()].map((shard) => [shardLabels(sources, shard), value(shard)]);
    const labels = ['shard', 'topic', 'partition'];
    const status = (shard: Shard): ReturnType<Shard['status']> => shard.status();
    this.#pulled.gauge(
      'seriatim_is_leader',
      'Whether this node leads the shard.',
      labels,
      each((shard) => (status(shard).role === 'leader' ? 1 : 0)),
    );
    this.#pulled.gauge(
      'seriatim_term',
      'Raft term.',
      labels,
      each((shard) => status(shard).term),
    );
    this.#pulled.gauge(
      'seriatim_commit_index',
      'Highest index known committed here.',
      labels,
      each((shard) => status(shard).commit),
    );
    this.#pulled.gauge(
      'seriatim_applied_index',
      'Highest index applied here.',
      labels,
      each((shard) => status(shard).applied),
    );
    this.#pulled.gauge(
      'seriatim_follower_lag',
      'Log entries a follower lacks, as its leader sees it.',
      [...labels, 'replica'],
      () => [...host.shards()].flatMap((shard) => followerLag(sources, shard)),
    );
    this.#pulled.gauge('seriatim_high_watermark', 'First offset not yet readable here.', labels, () =>
      [...sources.partitions.all()].map((partition) => [
        shardLabels(sources, partition.shard),
        partition.highWatermark,
      ]),
    );
    this.#pulled.gauge('seriatim_low_watermark', 'First offset still stored here.', labels, () =>
      [...sources.partitions.all()].map((partition) => [
        shardLabels(sources, partition.shard),
        partition.lowWatermark,
      ]),
    );
    this.#pulled.counters(
      'seriatim_partition_appended_bytes_total',
      'Bytes appended to a partition while this node led it.',
      labels,
      () =>
        [...sources.partitions.all()].map((partition) => [
          shardLabels(sources, partition.shard),
          partition.appendedBytes,
        ]),
    );
    this.#pulled.gauge(
      'seriatim_entry_cache_bytes',
      'Applied log entries in memory, all shards; at most `entryCacheBytesMax`.',
      [],
      () => [[{}, host.cachedBytes()]],
    );
    this.#pulled.counter(
      'seriatim_pauses_total',
      'Times this process was paused since its start.',
      () => host.pauses().count,
    );
  }

  #time({ clock }: MetricSources): void {
    this.#pulled.gauge(
      'seriatim_clock_offset_seconds',
      "How far the machine's clock is ahead of the time that the node uses.",
      [],
      () => [[{}, clock.health().offset / 1_000]],
    );
    this.#pulled.gauge(
      'seriatim_clock_disputed',
      'Whether the clocks of the nodes differ, and no majority of them agrees.',
      [],
      () => [[{}, Number(clock.health().isDisputed)]],
    );
    this.#pulled.gauge(
      'seriatim_clock_jump_seconds',
      'How far the time of the node jumped ahead in the last hour; 0: it did not.',
      [],
      () => [[{}, clock.health().jump / 1_000]],
    );
  }

  #access({ security: { audit, tls } }: MetricSources): void {
    this.#pulled.counters(
      'seriatim_refused_access_total',
      'Calls and connections that were refused for their credentials, rights or limits.',
      ['action', 'code'],
      () => [...audit.counts.values()].map(({ count, ...labels }) => [labels, count]),
    );
    if (tls === null) return;
    this.#pulled.gauge(
      'seriatim_certificate_remaining_seconds',
      'Time until the certificate of this node expires.',
      [],
      () => [[{}, Math.floor((tls.certificates().expiresAt - this.#clock.wallTime()) / 1_000)]],
    );
  }

  #traffic(sources: MetricSources): void {
    const { produced } = sources.api;
    this.#pulled.counter(
      'seriatim_appended_messages_total',
      'Messages in produce requests since the start.',
      () => produced.messages,
    );
    this.#pulled.counter(
      'seriatim_appended_bytes_total',
      'Bytes of produce requests since the start.',
      () => produced.bytes,
    );
    this.#pulled.counter(
      'seriatim_produce_requests_total',
      'Produce requests since the start.',
      () => produced.requests,
    );
    this.#pulled.counter(
      'seriatim_journal_flushes_total',
      'Flushes of the journal.',
      () => sources.storage.store.statistics().journal.flushes,
    );
    this.#pulled.counter(
      'seriatim_journal_bytes_total',
      'Bytes written to the journal.',
      () => sources.storage.store.statistics().journal.bytes,
    );
    this.#pulled.counter(
      'seriatim_damaged_segments_total',
      'Segments found damaged or missing on disk.',
      () => sources.storage.store.statistics().damage.found,
    );
    this.#pulled.counter(
      'seriatim_repaired_segments_total',
      'Segments repaired with the records of other replicas.',
      () => sources.storage.store.statistics().damage.restored,
    );
    this.#pulled.gauge(
      'seriatim_segments_to_repair',
      'Damaged segments that wait for their repair.',
      [],
      () => [[{}, sources.storage.store.statistics().damage.waiting]],
    );
    this.#pulled.gauge('seriatim_journal_file_bytes', 'Bytes of journal files on disk.', [], () => [
      [{}, sources.storage.store.statistics().journalFileBytes],
    ]);
    this.#pulled.gauge('seriatim_free_bytes', 'Free bytes on the disk of the data directory.', [], () => [
      [{}, sources.storage.store.statistics().freeBytes],
    ]);
    this.#pulled.gauge('seriatim_calls_in_flight', 'Calls being handled, streams included.', [], () => [
      [{}, sources.grpc.callsInFlight],
    ]);
    this.#pulled.gauge(
      'seriatim_request_bytes_in_flight',
      'Bytes of produce requests being handled.',
      [],
      () => [[{}, sources.grpc.requestBytesInFlight]],
    );
    this.#pulled.gauge(
      'seriatim_unsent_bytes',
      'Bytes sent to clients that have not taken them yet.',
      [],
      () => [[{}, sources.grpc.unsentBytes]],
    );
    this.#pulled.gauge('seriatim_peer_up', 'Whether the links to another node are up.', ['node'], () =>
      sources.members.peers().map((id) => [{ node: id }, sources.links.peerState(id) === 'up' ? 1 : 0]),
    );
  }
}

function shardLabels({ state: view }: MetricSources, shard: Shard): Labels {
  if (shard.id === META_SHARD) return { shard: shard.id, topic: '', partition: 'meta' };
  const owner = view.shardOwner(shard.id);
  return { shard: shard.id, topic: owner?.topic.name ?? '', partition: owner?.partition.partition ?? '' };
}

function followerLag(sources: MetricSources, shard: Shard): Sample[] {
  const status = shard.status();
  if (status.role !== 'leader') return [];
  return status.progress
    .filter((progress) => progress.replica !== status.replica)
    .map((progress) => [
      { ...shardLabels(sources, shard), replica: progress.replica },
      Math.max(0, status.last - progress.match),
    ]);
}
