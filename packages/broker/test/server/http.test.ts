import { connect } from 'node:net';
import type { NodeId, ShardHost } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { afterEach, describe, expect, test } from 'vitest';
import type { MetaView } from '../../src/contracts/cluster.ts';
import type { Partition } from '../../src/contracts/partition.ts';
import { NodeMetrics } from '../../src/node/metrics/metrics.ts';
import { RealClock } from '../../src/runtime/real-clock.ts';
import { HttpServer } from '../../src/server/http.ts';
import { noSecurity } from '../api/open-access.ts';
import { definition, FakeDefinitions } from '../partition/fake-definitions.ts';

const servers: HttpServer[] = [];
afterEach(async () => {
  for (const server of servers.splice(0)) await server.close();
});

function metrics(): NodeMetrics {
  const topic = {
    id: 1,
    name: 'orders',
    groupsMax: 100,
    partitions: [
      { partition: 0, shard: 4 },
      { partition: 3, shard: 5 },
    ],
  };
  const view = {
    topics: () => [topic],
    topicById: () => topic,
    routeCount: () => 12,
    producerNameCount: 80_000,
    loads: () => [7, 5],
    shardOwner: () => ({ topic, partition: { partition: 3 } }),
  } as unknown as MetaView;
  const status = {
    role: 'leader',
    replica: 8,
    term: 4,
    commit: 20,
    applied: 19,
    last: 21,
    progress: [
      { replica: 8, match: 21 },
      { replica: 9, match: 15 },
    ],
  };
  const shard = { id: 5, status: () => status };
  const host = {
    shards: () => [shard],
    pauses: () => ({ count: 2 }),
    cachedBytes: () => 10,
  } as unknown as ShardHost;
  const standings = () => [
    { subscription: 6, unsettled: 40, lost: 0, parked: 2, failures: 0, deadLetters: 0, repeatedDeaths: 0 },
  ];
  const partition = {
    shard,
    timerFigures: () => ({ pending: 3, bytes: 30, fired: 1, overdueMilliseconds: 1_500 }),
    idFigures: () => ({ count: 4, bytes: 200 }),
    idHolders: () => [{ subscription: 6, count: 2, ratio: 0.5 }],
    replies: { count: 6, memoryBytes: 700 },
    appendedBytes: 500,
    highWatermark: 90,
    lowWatermark: 10,
    dispatch: { leads: true, recordsRead: 11, standings, survey: () => null },
  } as unknown as Partition;
  const definitions = new FakeDefinitions();
  definitions.set(definition(6, { name: 'billing' }));
  const statistics = {
    journal: { flushes: 6, bytes: 7, files: 1, spareBytes: 3, lastFlushMilliseconds: 1 },
    journalFileBytes: 5,
    freeBytes: 9,
    status: 'ok',
    damage: { found: 3, restored: 2, waiting: 1 },
  };
  const partitions = { cleanupMilliseconds: 0, get: () => undefined, all: () => [partition] };
  const node = {
    clock: {
      wallTime: () => 0,
      health: () => ({ offset: -1_500, isDisputed: true, spread: 60_000, jump: 60_000 }),
    },
    security: {
      ...noSecurity(new RealClock()),
      credentialReport: () => ({ refused: [], secrets: [], hasNextAdminToken: false, clients: [] }),
    },
    state: {
      ...view,
      backups: [],
      relays: [],
      subscriptionById: definitions.subscriptionById.bind(definitions),
    },
    leaders: { leader: (shard: number) => (shard === 5 ? { node: 2 as NodeId, term: 4 } : undefined) },
    host,
    partitions,
    meta: { router: { hitRate: () => 0.75 } },
    api: {
      consumed: { streams: 2, delivered: 30, settlements: 20, refusedSettlements: 1 },
      callHandler: { waiting: 8, answered: new Map([['OK', 9]]) },
      relay: { streams: 1 },
      frozen: { list: () => [] },
      produced: { requests: 1, messages: 2, bytes: 3, unrouted: new Map([['NO_META_LEADER', 4]]) },
    },
    stalls: { totals: new Map([['timers', { count: 2, milliseconds: 250 }]]) },
    fitness: { trouble: 'stalled-disk' },
    members: { peers: () => [2] },
    links: { peerState: () => 'up' },
    paths: { via: () => 3 },
    grpc: { callsInFlight: 4, requestBytesInFlight: 5, unsentBytes: 6 },
    storage: { store: { statistics: () => statistics } },
  };
  return new NodeMetrics(node as never, new RealClock());
}

async function serve(notReady: string | null): Promise<{ url: string; port: number; page: NodeMetrics }> {
  const page = metrics();
  const pages = { notReady: () => notReady, metrics: () => page.scrape() };
  const server = new HttpServer({
    ...pages,
    ...noSecurity(new RealClock()),
    api: () => null,
    onFailure: () => {},
    connections: { connectionsMax: 20, descriptorMax: Number.POSITIVE_INFINITY },
  });
  servers.push(server);
  const port = await server.listen({ host: '127.0.0.1', port: 0 });
  return { url: `http://127.0.0.1:${port}`, port, page };
}

describe('the HTTP port', () => {
  test('says that the process lives, and whether it can serve', async () => {
    const { url } = await serve('the node waits for its peers');
    expect((await fetch(`${url}/livez`)).status).toBe(200);
    const ready = await fetch(`${url}/readyz`);
    expect([ready.status, await ready.text()]).toEqual([503, 'the node waits for its peers\n']);
    const other = await serve(null);
    expect((await fetch(`${other.url}/readyz?verbose`)).status).toBe(200);
  });

  test('refuses other pages and methods, and lives on after garbage', async () => {
    const { url, port } = await serve(null);
    expect((await fetch(`${url}/other`)).status).toBe(404);
    expect((await fetch(`${url}/livez`, { method: 'POST', body: 'x' })).status).toBe(405);
    await new Promise<void>((resolve) => {
      const socket = connect({ host: '127.0.0.1', port });
      socket.on('error', () => undefined);
      socket.on('close', () => resolve());
      socket.resume();
      socket.end(Buffer.alloc(100, 1));
    });
    expect((await fetch(`${url}/livez`)).status).toBe(200);
  });

  test('answers however many connections stay idle', async () => {
    const { url, port } = await serve(null);
    const idle = Array.from({ length: 60 }, () => connect({ host: '127.0.0.1', port }));
    await Promise.all(idle.map((socket) => new Promise((resolve) => socket.once('connect', resolve))));
    expect((await fetch(`${url}/livez`)).status).toBe(200);
    for (const socket of idle) socket.destroy();
  });

  test('shows the metrics of routing, shards, disk and refusals', async () => {
    const { url, page } = await serve(null);
    page.refused('/seriatim.v1.Broker/Produce', new RefusalError('GROUP_NOT_ALLOWED', 'no'));
    page.refused('/seriatim.v1.Broker/Produce', new Error('a bug'));
    page.synced(3);
    page.produced(4);
    const text = await (await fetch(`${url}/metrics`)).text();
    const lines = [
      'seriatim_total_mapped_groups 12',
      'seriatim_partition_loads{topic="orders",partition="1"} 5',
      'seriatim_groups_max{topic="orders"} 100',
      'seriatim_routing_cache_hit_rate 0.75',
      'seriatim_cleanup_execution_time 0',
      'seriatim_is_leader{shard="5",topic="orders",partition="3"} 1',
      'seriatim_follower_lag{shard="5",topic="orders",partition="3",replica="9"} 6',
      'seriatim_refused_requests_total{method="Produce",code="GROUP_NOT_ALLOWED"} 1',
      'seriatim_refused_requests_total{method="Produce",code="INTERNAL"} 1',
      'seriatim_fsync_duration_seconds_bucket{le="0.005"} 1',
      'seriatim_partition_leader{topic="",partition="meta"} 0',
      'seriatim_partition_leader{topic="orders",partition="0"} 0',
      'seriatim_partition_leader{topic="orders",partition="3"} 2',
      'seriatim_partition_appended_bytes_total{shard="5",topic="orders",partition="3"} 500',
      'seriatim_unrouted_groups_total{code="NO_META_LEADER"} 4',
      'seriatim_node_unfit{reason="no-quorum"} 0',
      'seriatim_node_unfit{reason="stalled-disk"} 1',
      'seriatim_parked_groups{topic="orders",subscription="billing"} 2',
      'seriatim_produce_duration_seconds_bucket{le="0.002"} 0',
      'seriatim_produce_duration_seconds_bucket{le="0.005"} 1',
      'seriatim_appended_messages_total 2',
      'seriatim_peer_up{node="2"} 1',
      'seriatim_peer_detour{node="2"} 3',
      'seriatim_pauses_total 2',
      'seriatim_stalls_total{kind="timers"} 2',
      'seriatim_stall_seconds_total{kind="timers"} 0.25',
      'seriatim_timer_overdue_seconds{shard="5",topic="orders",partition="3"} 1.5',
      'seriatim_remembered_ids{shard="5",topic="orders",partition="3"} 4',
      'seriatim_remembered_id_bytes{shard="5",topic="orders",partition="3"} 200',
      'seriatim_replies 6',
      'seriatim_reply_memory_bytes 700',
      'seriatim_waiting_callers 8',
      'seriatim_call_answers_total{code="OK"} 9',
    ];
    for (const line of lines) expect(text.split('\n')).toContain(line);
    expect(text).toMatch(/^process_cpu_user_seconds_total /m);
    // A second scrape must not add the counters up.
    expect(await (await fetch(`${url}/metrics`)).text()).toContain('\nseriatim_appended_messages_total 2\n');
  });
});

test('reports how near held ids and producer names are to their limits', async () => {
  const { body } = await metrics().scrape();
  expect(body).toMatch(/^seriatim_held_ids_ratio\{topic="\w+",partition="3",subscription="billing"\} 0.5$/m);
  expect(body).toContain('seriatim_producer_names_ratio 0.8\n');
});
