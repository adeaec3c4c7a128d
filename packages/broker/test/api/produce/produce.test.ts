import type { NodeId } from '@seriatim/multiraft';
import {
  decodeOrderedProduceResponse,
  decodeProduceResponse,
  encodeGroupField,
  encodeMessage,
  messageSize,
  NO_PARTITION,
  type OrderedProduceRequest,
  type OrderedProduceResponse,
  RefusalError,
  WireWriter,
  writeOrderedProduceRequest,
  writeProduceRequest,
} from '@seriatim/protocol';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { ProduceHandler } from '../../../src/api/produce/produce.ts';
import { FakeCluster } from '../fakes.ts';

type Line = readonly [group: string, value: string];

function messages(writer: WireWriter, lines: readonly Line[]): void {
  for (const [group, value] of lines) {
    const field = group === '' ? new Uint8Array(0) : encodeGroupField(group);
    encodeMessage(writer, { value }, field, messageSize({ value }, field.length));
  }
}
function request(lines: readonly Line[], head: Partial<OrderedProduceRequest> = {}): Buffer {
  const writer = new WireWriter(256);
  messages(writer, lines);
  writeOrderedProduceRequest(writer, {
    topic: 'orders',
    producerId: 0,
    producerEpoch: 0,
    runLengths: [],
    runSequences: [],
    ...head,
  });
  return Buffer.from(writer.take());
}
function plain(partition: number, lines: readonly Line[], topic = 'orders'): Buffer {
  const writer = new WireWriter(256);
  messages(writer, lines);
  writeProduceRequest(writer, { topic, partition });
  return Buffer.from(writer.take());
}
async function send(
  cluster: FakeCluster,
  bytes: Buffer,
  milliseconds = 2_000,
): Promise<OrderedProduceResponse> {
  return decodeOrderedProduceResponse(
    await cluster.client.orderedProduce(bytes, cluster.deadline(milliseconds)),
  );
}
async function refused(promise: Promise<unknown>): Promise<RefusalError> {
  const error = await promise.then(
    () => null,
    (reason: unknown) => reason,
  );
  if (error instanceof RefusalError) return error;
  throw new Error(`no refusal but ${String(error)}`);
}

describe('OrderedProduce beside a quiet topic', () => {
  const lines = [...'abcd'].map((group): Line => [group, 'x'.repeat(600_000)]);
  const large = request(lines, { waitMs: 2_000 });
  function crowded(): FakeCluster {
    const cluster = new FakeCluster(2, 1);
    cluster.hasQuietTopic = true;
    for (const group of 'abcd') cluster.addRoute(group, 0);
    return cluster;
  }

  test.each([0, 2_000])(
    'answers once for each partition, and a request with a wait of %i does not overtake',
    async (waitMs) => {
      const cluster = crowded();
      const [first, second] = await Promise.all([
        send(cluster, large),
        send(cluster, request([['d', '2']], { waitMs })),
      ]);
      expect(first.partitionResponses).toMatchObject([{ partition: 0, messages: 4, baseOffset: 0 }]);
      expect([first.sequences, second.sequences]).toEqual([[1, 1, 1, 1], [2]]);
    },
  );

  test.each([
    [true, [0, 1, 1, 1]],
    [false, [0, 0, 0, 0]],
  ])('a slice that waits (%s) follows the newest route', async (hasQuietTopic, partitions) => {
    const cluster = Object.assign(crowded(), { hasQuietTopic });
    const answer = send(cluster, large);
    for (const route of cluster.routes) route.partition = 1;
    expect((await answer).partitions).toEqual(partitions);
  });

  test.each([
    ['alone', [request(lines)]],
    ['behind one that waits', [large, request(lines)]],
  ])('a request that allows no wait starts at once: %s', async (_name, requests) => {
    const cluster = crowded();
    const answers = Promise.all(requests.map((one) => send(cluster, one)));
    for (const route of cluster.routes) route.partition = 1;
    for (const { partitions } of await answers) expect(partitions).toEqual([0, 0, 0, 0]);
  });

  describe('stop_waiting', () => {
    const producer = { producerId: 7, producerEpoch: 1 };
    const ones = [1, 1, 1, 1];
    const bulk = request(lines, { ...producer, runLengths: ones, runSequences: ones, waitMs: 2_000 });
    const stop = (head = {}): Buffer => request([], { ...producer, stopWaiting: true, ...head });

    test.each([
      ['starts the slices that wait', [bulk, stop()], [0, 0, 0, 0]],
      ['starts a request that it has overtaken', [stop(), bulk], [0, 0, 0, 0]],
      ['leaves another producer waiting', [bulk, stop({ producerId: 8 })], [0, 1, 1, 1]],
      ['does not hold for another epoch', [stop({ producerEpoch: 2 }), bulk], [0, 1, 1, 1]],
    ])('%s', async (_name, requests, partitions) => {
      const cluster = crowded();
      const answers = Promise.all(requests.map((one) => send(cluster, one)));
      for (const route of cluster.routes) route.partition = 1;
      expect((await answers).flatMap((answer) => answer.partitions)).toEqual(partitions);
    });

    test('reaches the other nodes', async () => {
      const cluster = new FakeCluster(2, 2);
      const context = cluster.context(1 as NodeId);
      const call = vi.spyOn(context.calls, 'call');
      const origin = { name: '', createdMs: 0, address: '' };
      const handler = new ProduceHandler(context);
      await handler.orderedProduce(stop(), 0, cluster.deadline(), () => {}, 'producer', origin);
      const sent = call.mock.calls.map(([to, , parts]) => [to, Buffer.concat(parts).includes(stop())]);
      expect(sent).toEqual([[2, true]]);
    });

    test.each([
      ['without a producer', stop({ producerId: 0 })],
      ['with a message', request([['a', '1']], { ...producer, stopWaiting: true })],
    ])('is refused %s', async (_name, bytes) => {
      expect((await refused(send(crowded(), bytes))).message).toContain('stop_waiting needs');
    });
  });

  test('stores no further slice after its guard is replaced', async () => {
    const cluster = crowded();
    cluster.writers.set('guard', { producerId: 7, epoch: 1 });
    const answer = send(cluster, request(lines, { waitMs: 2_000, guardProducerId: 7, guardEpoch: 1 }));
    cluster.writers.set('guard', { producerId: 7, epoch: 2 });
    expect((await answer).partitionErrors).toMatchObject([
      { code: 'PRODUCER_FENCED', notApplied: true, messageIndexes: [1, 2, 3] },
    ]);
  });

  test('stores no further slice of an attempt that is fenced meanwhile', async () => {
    const cluster = crowded();
    const context = cluster.context(1 as NodeId);
    let refusal: RefusalError | null = null;
    const handler = new ProduceHandler({
      ...context,
      fences: { ...context.fences, refusalOf: () => refusal },
    });
    const attempt = { client: 'client', number: 1, givenUp: [] };
    const answer = handler.orderedProduce(
      large,
      0,
      cluster.deadline(),
      () => {},
      'producer',
      undefined,
      attempt,
    );
    refusal = new RefusalError('DEADLINE', 'given up');
    const { partitionErrors } = decodeOrderedProduceResponse(await answer);
    expect(partitionErrors).toMatchObject([{ notApplied: true, messageIndexes: [1, 2, 3] }]);
    expect(cluster.partitions[0]?.records).toHaveLength(1);
  });
});

describe('OrderedProduce', () => {
  test('buckets messages by group, keeps their order, and answers for each', async () => {
    const cluster = new FakeCluster(2, 1);
    cluster.addRoute('a', 0);
    cluster.addRoute('b', 1);
    cluster.addRoute('c', 0);
    const lines: Line[] = [
      ['a', '1'],
      ['b', '1'],
      ['a', '2'],
      ['c', '1'],
      ['a', '3'],
    ];
    const answer = await send(cluster, request(lines));
    expect(answer.totalMessages).toBe(5);
    expect(answer.successfulMessages).toBe(5);
    expect(answer.statuses).toEqual([0, 0, 0, 0, 0]);
    expect(answer.partitions).toEqual([0, 1, 0, 0, 0]);
    expect(answer.offsets).toEqual([0, 0, 1, 3, 2]);
    expect(answer.sequences).toEqual([1, 1, 2, 1, 3]);
    expect(
      answer.partitionResponses.map(({ partition, messages: count, leader }) => [partition, count, leader]),
    ).toEqual([
      [0, 4, 1],
      [1, 1, 1],
    ]);
    const [first] = cluster.partitions[0]?.batches ?? [];
    expect(first?.runs).toBe(2);
    expect(first?.routeEpoch).toEqual([1, 3]);
    expect(first?.count).toEqual([3, 1]);
  });

  test('stores a new group in a partition that the topic got while the group waited for its route', async () => {
    const cluster = new FakeCluster(1, 1);
    cluster.addRoute('a', 0);
    const sent = send(cluster, request([['b', '1']]));
    cluster.grow(1);
    expect(await sent).toMatchObject({ successfulMessages: 1, partitions: [1], sequences: [1] });
  });

  test('looks a group of consecutive messages up once, and one that comes back by its row', async () => {
    const cluster = new FakeCluster(1, 1);
    cluster.addRoute('a', 0);
    await send(cluster, request(Array.from({ length: 100 }, (_, i): Line => ['a', String(i)])));
    expect(cluster.lookUps).toBe(1);
    expect(cluster.partitions[0]?.batches[0]?.runs).toBe(1);
  });

  test('sends what another node leads over one hop', async () => {
    const cluster = new FakeCluster(3, 3);
    const lines = Array.from({ length: 30 }, (_, i): Line => [`g${i}`, `v${i}`]);
    for (let i = 0; i < 30; i++) cluster.addRoute(`g${i}`, i % 3);
    const answer = await send(cluster, request(lines));
    expect(answer.successfulMessages).toBe(30);
    expect(answer.partitionResponses.map((one) => one.leader).sort()).toEqual([1, 2, 3]);
    expect(cluster.partitions.map((partition) => partition.records.length)).toEqual([10, 10, 10]);
  });

  test('gives groups without a route one, and sends known ones on their way at once', async () => {
    const cluster = new FakeCluster(2, 1);
    cluster.addRoute('known', 1);
    const answer = await send(
      cluster,
      request([
        ['new', '1'],
        ['known', '1'],
        ['new', '2'],
        ['other', '1'],
      ]),
    );
    expect(answer.successfulMessages).toBe(4);
    expect(answer.sequences).toEqual([1, 1, 2, 1]);
    expect(cluster.partitions[1]?.records[0]?.group).toBe('known');
  });

  test('refuses new groups of a topic that has as many as it may, and takes known ones', async () => {
    const cluster = new FakeCluster(2, 1);
    for (let group = 0; group < cluster.groupsMax; group++) cluster.addRoute(`g${group}`, group % 2);
    const answer = await send(
      cluster,
      request([
        ['g1', '1'],
        ['new', '1'],
      ]),
    );
    expect(answer.successfulMessages).toBe(1);
    expect(answer.partitionErrors).toMatchObject([
      { code: 'TOO_MANY_GROUPS', notApplied: true, messageIndexes: [1] },
    ]);
    expect([...cluster.client.api.produced.unrouted]).toEqual([['TOO_MANY_GROUPS', 1]]);
  });

  test('lists errors with different codes, since a client may retry only some of them', async () => {
    const cluster = new FakeCluster(1, 1);
    for (let group = 0; group < cluster.groupsMax; group++) cluster.addRoute(`g${group}`, 0);
    const [partition] = cluster.partitions;
    if (partition === undefined) throw new Error('no partition');
    partition.answer = () => ({ type: 'refusal', code: 'OVERLOADED', message: 'full', notApplied: true });
    const lines: Line[] = [
      ['g1', '1'],
      ['new', '1'],
    ];
    const { partitionErrors } = await send(cluster, request(lines));
    expect(new Map(partitionErrors.map(({ code, messageIndexes }) => [code, messageIndexes]))).toEqual(
      new Map([
        ['OVERLOADED', [0]],
        ['TOO_MANY_GROUPS', [1]],
      ]),
    );
  });

  test('without a meta leader serves known groups and reports new ones as without partition', async () => {
    const cluster = new FakeCluster(1, 1);
    cluster.metaLeader = 0;
    cluster.addRoute('known', 0);
    const lines: Line[] = [
      ['known', '1'],
      ['new', '1'],
    ];
    const answer = await send(cluster, request(lines), 50);
    expect(answer.statuses).toEqual([0, 2]);
    expect(answer.partitionErrors).toMatchObject([
      { partition: NO_PARTITION, code: 'NO_META_LEADER', notApplied: true, messageIndexes: [1] },
    ]);
    const error = await refused(cluster.client.orderedProduce(request([['new', '1']]), cluster.deadline(50)));
    expect(error).toMatchObject({ code: 'NO_META_LEADER', outcome: 'not-applied' });
    expect([...cluster.client.api.produced.unrouted]).toEqual([['NO_META_LEADER', 2]]);
  });

  test('reports a partition without leader at once, the others are stored', async () => {
    const cluster = new FakeCluster(2, 1);
    cluster.addRoute('a', 0);
    cluster.addRoute('b', 1);
    cluster.leaders[1] = 0;
    // No timer fires, so an answer that waited for one would never come.
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const lines: Line[] = [
      ['b', '1'],
      ['a', '1'],
    ];
    const answer = await send(cluster, request(lines));
    vi.useRealTimers();
    expect(answer.statuses).toEqual([2, 0]);
    expect(answer.partitionErrors).toMatchObject([
      { partition: 1, code: 'NO_LEADER', notApplied: true, messageIndexes: [0] },
    ]);
    const error = await refused(cluster.client.orderedProduce(request([['b', '1']]), cluster.deadline()));
    expect(error.code).toBe('NO_LEADER');
  });

  test.each(['no-quorum', 'stalled-disk'] as const)(
    'with %s, a request is refused whole',
    async (trouble) => {
      const cluster = new FakeCluster(1, 1);
      cluster.addRoute('known', 0);
      cluster.metaLeader = 0;
      // With a stalled disk, the node could still have the known group stored.
      if (trouble === 'no-quorum') cluster.leaders[0] = 0;
      cluster.client.context.fitness.update({ trouble });
      const lines: Line[] = [
        ['known', '1'],
        ['new', '1'],
      ];
      const error = await refused(cluster.client.orderedProduce(request(lines), cluster.deadline(50)));
      expect(error).toMatchObject({ outcome: 'not-applied', leaderAddress: undefined });
      expect(error.message).toContain('ask another node');
      expect(cluster.partitions[0]?.records).toEqual([]);
    },
  );

  test('with a stalled disk, a request with an outdated route is refused whole', async () => {
    const cluster = new FakeCluster(2, 2);
    cluster.addRoute('stays', 0);
    cluster.addRoute('moved', 1);
    const stale = { type: 'refusal', code: 'STALE_ROUTE', message: 'moved', notApplied: true } as const;
    for (const partition of cluster.partitions.slice(1)) partition.answer = () => stale;
    cluster.client.context.fitness.update({ trouble: 'stalled-disk' });
    const lines: Line[] = [
      ['stays', '1'],
      ['moved', '1'],
    ];
    const stamped = request(lines, {
      producerId: 1,
      producerEpoch: 1,
      runLengths: [1, 1],
      runSequences: [1, 1],
    });
    const error = await refused(cluster.client.orderedProduce(stamped, cluster.deadline()));
    expect(error).toMatchObject({ code: 'NO_META_LEADER', outcome: 'unknown' });
    // Without a producer id, a retry would store the first message again.
    expect((await send(cluster, request(lines))).successfulMessages).toBe(1);
  });

  test('names the leader that refused, and says what is not known', async () => {
    const cluster = new FakeCluster(2, 2);
    cluster.addRoute('a', 0);
    cluster.addRoute('b', 1);
    const second = cluster.partitions[1];
    if (second !== undefined) {
      second.answer = () => ({
        type: 'refusal',
        code: 'NOT_COMMITTED',
        message: 'no quorum',
        notApplied: false,
      });
    }
    const lines: Line[] = [
      ['a', '1'],
      ['b', '1'],
    ];
    const answer = await send(cluster, request(lines));
    expect(answer.statuses).toEqual([0, 3]);
    expect(answer.partitionErrors).toMatchObject([
      { partition: 1, code: 'NOT_COMMITTED', notApplied: false, leaderAddress: 'host2:7101' },
    ]);
    expect(
      await refused(cluster.client.orderedProduce(request([['b', '1']]), cluster.deadline())),
    ).toMatchObject({
      code: 'NOT_COMMITTED',
      outcome: 'unknown',
      leaderAddress: 'host2:7101',
    });
  });

  test('passes runs of a producer on as they are, duplicates and refusals run by run', async () => {
    const cluster = new FakeCluster(1, 1);
    cluster.addRoute('a', 0);
    cluster.addRoute('b', 0);
    cluster.addRoute('c', 0);
    const [partition] = cluster.partitions;
    if (partition === undefined) throw new Error('no partition');
    partition.answer = () => ({
      type: 'receipt',
      timestamp: 5,
      status: [1, 2, 0],
      firstOffset: [40, 0, 50],
      firstSequence: [7, 0, 9],
      errors: [{ run: 1, code: 'SEQUENCE_GAP', message: 'a gap' }],
    });
    const lines: Line[] = [
      ['a', '1'],
      ['a', '2'],
      ['b', '1'],
      ['c', '1'],
    ];
    const head = { producerId: 9, producerEpoch: 1, runLengths: [2, 1, 1], runSequences: [5, 8, 1] };
    const answer = await send(cluster, request(lines, head));
    expect(partition.batches[0]).toMatchObject({
      producerId: 9,
      producerEpoch: 1,
      producerSequence: [5, 8, 1],
    });
    expect(answer.statuses).toEqual([1, 1, 2, 0]);
    expect(answer.offsets).toEqual([40, 41, 0, 50]);
    expect(answer.sequences).toEqual([7, 8, 0, 9]);
    expect(answer.partitionErrors).toMatchObject([
      { code: 'SEQUENCE_GAP', notApplied: true, messageIndexes: [2] },
    ]);
    expect(answer.partitionResponses).toMatchObject([{ messages: 3, baseOffset: 40, timestampMs: 5 }]);
  });

  test('does not wait for a leader that is silent and leads no more: what it did is unknown', async () => {
    const cluster = new FakeCluster(2, 2);
    cluster.addRoute('a', 0);
    cluster.addRoute('b', 1);
    cluster.frozen = true;
    const answering = send(
      cluster,
      request([
        ['a', '1'],
        ['b', '1'],
      ]),
    );
    await new Promise((resolve) => setImmediate(resolve));
    cluster.lead(0, 1);
    expect(cluster.leaderListeners.size).toBe(1);
    cluster.lead(1, 0);
    const answer = await answering;
    expect(answer.statuses).toEqual([0, 3]);
    expect(answer.partitionErrors).toMatchObject([{ code: 'NOT_LEADER', notApplied: false, partition: 1 }]);
    expect(cluster.leaderListeners.size).toBe(0);
  });

  test('refuses a producer id that nobody was given', async () => {
    const cluster = new FakeCluster(1, 1);
    cluster.addRoute('a', 0);
    const head = { producerId: 1_000, producerEpoch: 1, runLengths: [1], runSequences: [1] };
    await expect(send(cluster, request([['a', '1']], head))).rejects.toMatchObject({
      code: 'INVALID_REQUEST',
      message: expect.stringContaining('1000 was never given out'),
    });
    expect(cluster.partitions[0]?.batches).toEqual([]);
  });

  test('refuses a group with two runs, known or new', async () => {
    const cluster = new FakeCluster(1, 1);
    const head = { producerId: 9, producerEpoch: 1, runLengths: [1, 1, 1], runSequences: [1, 1, 2] };
    const lines: Line[] = [
      ['a', '1'],
      ['b', '1'],
      ['a', '2'],
    ];
    expect((await refused(send(cluster, request(lines, head)))).message).toContain('runs 0 and 2');
    cluster.addRoute('a', 0);
    expect((await refused(send(cluster, request(lines, head)))).code).toBe('INVALID_REQUEST');
    expect(cluster.partitions[0]?.records).toEqual([]);
  });

  test('refuses an unknown topic, one that is not ready, and everything while shutting down', async () => {
    const cluster = new FakeCluster(1, 1);
    const lines: Line[] = [['a', '1']];
    expect((await refused(send(cluster, request(lines, { topic: 'other' })))).code).toBe('UNKNOWN_TOPIC');
    cluster.topicReady = false;
    expect((await refused(send(cluster, request(lines)))).code).toBe('TOPIC_NOT_READY');
    cluster.client.api.close();
    expect((await refused(send(cluster, request(lines)))).code).toBe('SHUTTING_DOWN');
  });
});

describe('Produce', () => {
  test('appends to the named partition in request order, here or over one hop', async () => {
    const cluster = new FakeCluster(2, 2);
    for (const partition of [0, 1]) {
      const lines: Line[] = [
        ['', 'x'],
        ['', 'y'],
      ];
      const answer = decodeProduceResponse(
        await cluster.client.produce(plain(partition, lines), cluster.deadline()),
      );
      expect(answer).toEqual({ partition, baseOffset: 0, messages: 2, timestampMs: 1_000 });
      expect(cluster.partitions[partition]?.records.map((record) => record.group)).toEqual(['', '']);
    }
  });

  test('refuses a group, an unknown partition and a partition without leader', async () => {
    const cluster = new FakeCluster(1, 1);
    const to = (bytes: Buffer) => refused(cluster.client.produce(bytes, cluster.deadline()));
    expect((await to(plain(0, [['g', 'x']]))).code).toBe('GROUP_NOT_ALLOWED');
    expect(await to(plain(7, [['', 'x']]))).toMatchObject({
      code: 'UNKNOWN_PARTITION',
      outcome: 'not-applied',
    });
    cluster.leaders[0] = 0;
    expect((await to(plain(0, [['', 'x']]))).code).toBe('NO_LEADER');
  });
});

test('a request is counted once, also if the node first has to learn of its topic', async () => {
  const cluster = new FakeCluster(1, 1);
  cluster.addRoute('a', 0);
  cluster.catchUp = async () => {
    cluster.topicKnown = true;
  };
  cluster.topicKnown = false;
  await send(cluster, request([['a', 'x']]));
  expect(cluster.client.api.produced).toMatchObject({ requests: 1, messages: 1 });
  cluster.topicKnown = false;
  await cluster.client.produce(plain(0, [['', 'x']]), cluster.deadline());
  expect(cluster.client.api.produced).toMatchObject({ requests: 2, messages: 2 });
});

test('tells local and remote leaders which producers need a fence', async () => {
  const cluster = new FakeCluster(2, 2);
  cluster.writers.set('import', { producerId: 7, epoch: 1 });
  for (const [partition, group] of ['a', 'b'].entries()) {
    cluster.addRoute(group, partition);
    const append = vi.spyOn(cluster.partitions[partition], 'append');
    for (const producerId of [7, 8])
      await send(
        cluster,
        request([[group, '1']], { producerId, producerEpoch: 1, runLengths: [1], runSequences: [1] }),
      );
    expect(append.mock.calls.map(([batch]) => batch.isAlwaysFenced)).toEqual([true, undefined]);
  }
});

describe('a request with a guard', () => {
  const guarded = (guardProducerId: number, guardEpoch: number, group = 'a'): Buffer =>
    request([[group, '1']], { guardProducerId, guardEpoch });
  function withGuard(): FakeCluster {
    const cluster = new FakeCluster(2, 2);
    cluster.writers.set('guard', { producerId: 7, epoch: 2 });
    cluster.addRoute('a', 0);
    cluster.addRoute('b', 1);
    return cluster;
  }

  test.each([2, 3])('brings epoch %i to local and remote leaders', async (epoch) => {
    const cluster = withGuard();
    for (const [partition, group] of ['a', 'b'].entries()) {
      const append = vi.spyOn(cluster.partitions[partition], 'append');
      await send(cluster, guarded(7, epoch, group));
      expect(append.mock.calls.map(([batch]) => batch.guard)).toEqual([{ producerId: 7, epoch }]);
    }
  });

  test.each([
    [7, 1, 'PRODUCER_FENCED'],
    [8, 2, 'PRODUCER_FENCED'],
    [7, 0, 'INVALID_REQUEST'],
    [0, 2, 'INVALID_REQUEST'],
  ])('of producer %i with epoch %i gets %s', async (producerId, epoch, code) => {
    const cluster = withGuard();
    expect(await refused(send(cluster, guarded(producerId, epoch)))).toMatchObject({
      code,
      outcome: 'not-applied',
    });
    expect(cluster.partitions[0]?.records).toEqual([]);
  });

  test('is refused if the guard is replaced while its group gets a route', async () => {
    const cluster = withGuard();
    const answer = send(cluster, guarded(7, 2, 'new'));
    cluster.writers.set('guard', { producerId: 7, epoch: 3 });
    expect((await refused(answer)).code).toBe('PRODUCER_FENCED');
  });
});
