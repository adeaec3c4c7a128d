/** Retries with `run_ages_ms` on three whole nodes in virtual time, while their group ends. */
import { Buffer } from 'node:buffer';
import { FEATURE_LEVEL } from '@seriatim/broker/internal';
import { type BrokerTransport, Cluster, OrderedProducer, UnreachableError } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import {
  decodeOrderedProduceResponse,
  MESSAGE_STATUS_DUPLICATE,
  MESSAGE_STATUS_STORED,
  type OrderedProduceRequest,
  requestFromJson,
} from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { clientPorts } from '../../../src/nodes/cut-transport.ts';
import { SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';

const IDS = [1, 2, 3] as NodeId[];
const SHORT = { retention: '4s', groupTtl: '4s', idWindow: '4s', cleanupInterval: '1s' };
const STORED = { statuses: [MESSAGE_STATUS_STORED], sequences: [1] };
const TOO_LATE = { code: 'WRITER_UNKNOWN', message: expect.stringContaining('forget a run after 4000 ms') };

type Head = Partial<OrderedProduceRequest>;

/** After the first stored run, no produce request gets through or is answered until `reconnect`. */
function cutAfterStore(network: BrokerTransport) {
  let phase: 'before' | 'cut' | 'after' = 'before';
  const lost = () => new UnreachableError('PEER_UNREACHABLE', 'cut', { outcome: 'unknown' });
  const transport: BrokerTransport = {
    connect: (...target) => {
      const connection = network.connect(...target);
      const orderedProduce = async (bytes: Buffer, timeout: number): Promise<Buffer> => {
        if (phase === 'cut') throw lost();
        const answer = await connection.orderedProduce(bytes, timeout);
        const [status] = decodeOrderedProduceResponse(answer).statuses;
        if (phase === 'after' || status !== MESSAGE_STATUS_STORED) return answer;
        phase = 'cut';
        throw lost();
      };
      return { ...connection, orderedProduce };
    },
  };
  const reconnect = (): void => {
    expect(phase).toBe('cut');
    phase = 'after';
  };
  return { transport, reconnect };
}

async function sceneOf(world: SimulatedCluster, random: Random) {
  const { scheduler } = world;
  await scheduler.sleep(5_000);
  const cluster = new Cluster({ ...clientPorts(world, IDS, random), quiet: true });
  await cluster.admin.topics.create({ name: 't', partitions: 1, ...SHORT });
  const { connection } = await cluster.retrying('GetCapabilities', {}, async (attempt) => attempt);
  const { producerId, featureLevel } = await connection.call('InitProducer', {}, 5_000);
  const send = async (head: Head) => {
    const messages = [{ messageGroup: 'g', value: Buffer.from('x').toString('base64') }];
    const run = { producerId, producerEpoch: 1, runLengths: [1], runSequences: [1] };
    const request = requestFromJson(
      'OrderedProduce',
      JSON.stringify({ topic: 't', ...run, ...head, messages }),
    );
    return decodeOrderedProduceResponse(await connection.orderedProduce(request as Buffer, 5_000));
  };
  /** Stores a run, and returns the function that retries it with its true age. */
  const begin = async (head: Head = {}) => {
    const start = scheduler.now;
    expect(await send(head)).toMatchObject(STORED);
    return () => send({ ...head, runAgesMs: [Math.ceil(scheduler.now - start)] });
  };
  const groupEnds = async (): Promise<void> => {
    const hasGroup = ({
      partitions,
    }: {
      partitions: { all(): Iterable<{ groupCount(): number; sleepingCount(): number }> };
    }) => [...partitions.all()].some((one) => one.groupCount() + one.sleepingCount() > 0);
    do await scheduler.sleep(2_000);
    while ([...world.nodes.values()].some(hasGroup));
    // The route goes after the group.
    await scheduler.sleep(1_000);
  };
  /** The SDK stores a run, and gets no answer. Returns the function that lets its retry through. */
  const beginInSdk = (options: { producerName?: string }) => {
    const ports = clientPorts(world, IDS, random.fork('producer'));
    const { transport, reconnect } = cutAfterStore(ports.transport);
    const producer = new OrderedProducer({ ...ports, ...options, transport, quiet: true });
    const sent = producer.send('t', { group: 'g', value: 'x' }, { timeout: 200_000 });
    return () => {
      reconnect();
      return sent;
    };
  };
  return { scheduler, cluster, connection, featureLevel, send, begin, beginInSdk, groupEnds };
}

async function inCluster(work: (scene: Awaited<ReturnType<typeof sceneOf>>) => Promise<void>) {
  const random = new Random('late retry');
  const world = new SimulatedCluster(random.fork('world'));
  for (const id of IDS) world.start(id, IDS, ['--retention-check-milliseconds=1000']);
  await world.scheduler.finish(sceneOf(world, random.fork('client')).then(work), 300_000);
  expect(world.faults).toEqual([]);
}

test('a retry gets its receipt while the group lives, and is refused after the group has ended', () =>
  inCluster(async ({ scheduler, featureLevel, send, begin, groupEnds }) => {
    expect(featureLevel).toBe(FEATURE_LEVEL);
    const retry = await begin();
    await scheduler.sleep(3_000);
    expect(await retry()).toMatchObject({ statuses: [MESSAGE_STATUS_DUPLICATE], offsets: [0] });
    await groupEnds();
    await expect(retry()).rejects.toMatchObject({ ...TOO_LATE, outcome: 'not-applied' });
    // Without its age, the same run looks like a first attempt. The refused one has stored nothing.
    expect(await send({})).toMatchObject({ ...STORED, offsets: [1] });
  }));

test.each<[string, Head]>([
  ['an expected sequence', { runExpectedSequences: [1] }],
  ['an id', { runIds: ['one'] }],
  ['an id and no producer', { producerId: 0, producerEpoch: 0, runSequences: [], runIds: ['one'] }],
])('a run with %s is not stored again after its group has ended', (_what, head) =>
  inCluster(async ({ begin, groupEnds }) => {
    const retry = await begin(head);
    await groupEnds();
    await expect(retry()).rejects.toMatchObject(TOO_LATE);
  }),
);

test('the run of a named producer is not stored again after its group has ended', () =>
  inCluster(async ({ connection, begin, groupEnds }) => {
    const name = { topic: 't', producerName: 'n', instance: 'i', groups: [] };
    const opening = { ...name, producerId: 0, epoch: 0, previousEpoch: 0 };
    const { producerId, epoch, featureLevel } = await connection.call('OpenWriter', opening, 5_000);
    expect(featureLevel).toBe(FEATURE_LEVEL);
    const retry = await begin({ producerId, producerEpoch: epoch });
    await groupEnds();
    await expect(retry()).rejects.toMatchObject(TOO_LATE);
  }));

test('longer settings count only for runs that began after the change', () =>
  inCluster(async ({ scheduler, cluster, send, begin, groupEnds }) => {
    const retry = await begin();
    await groupEnds();
    for (const hours of [1, 2])
      await cluster.admin.topics.alter('t', { retention: `${hours * 3_600_000}ms` });
    await scheduler.sleep(30_000);
    await expect(retry()).rejects.toMatchObject(TOO_LATE);
    expect(await send({ runAgesMs: [15_000] })).toMatchObject(STORED);
  }));

test.each([
  ['a producer', {}],
  ['a named producer', { producerName: 'n' }],
])('%s of the SDK stores no run again after the retention has become longer', (_who, options) =>
  inCluster(async ({ scheduler, cluster, send, beginInSdk, groupEnds }) => {
    const retry = beginInSdk(options);
    await groupEnds();
    await cluster.admin.topics.alter('t', { retention: '1h' });
    await scheduler.sleep(1_000);
    await expect(retry()).rejects.toMatchObject({ ...TOO_LATE, outcome: 'unknown' });
    expect(await send({})).toMatchObject({ ...STORED, offsets: [1] });
  }),
);

test('a late retry of the SDK gets its receipt while the group lives', () =>
  inCluster(async ({ scheduler, beginInSdk }) => {
    const retry = beginInSdk({});
    await scheduler.sleep(2_500);
    expect(await retry()).toMatchObject({ sequence: 1, offset: 0, duplicate: true });
  }));
