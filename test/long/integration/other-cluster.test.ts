import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { Cluster, OrderedProducer, Reader } from '@seriatim/client';
import { CLUSTER_HEADER, fromServiceError, METHODS } from '@seriatim/protocol';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';

async function setUp({ cluster }: { cluster: Cluster }, topic: string): Promise<void> {
  await cluster.admin.topics.create({ name: topic, partitions: 1 });
  await cluster.admin.subscriptions.create({ topic, name: 's' });
}

async function stored({ cluster }: { cluster: Cluster }, topic: string): Promise<string[]> {
  const values: string[] = [];
  for await (const { value } of new Reader({ cluster }).read({ topic, untilEnd: true }))
    values.push(`${value}`);
  return values;
}

function connect(endpoint: string): Cluster {
  const cluster = new Cluster({ endpoints: [endpoint], quiet: true });
  onTestFinished(() => cluster.close());
  return cluster;
}

const portOf = ({ ports }: ProcessCluster): number => ports[0]?.client ?? 0;

/** One address that leads to the cluster that began last. */
async function sharedEndpoint() {
  let target = 0;
  const proxy = await TcpProxy.open(() => target);
  onTestFinished(() => proxy.close());
  const leadTo = ([port = 0]: readonly number[]): void => {
    target = port;
  };
  const begin = async (): Promise<ProcessCluster> => {
    const nodes = await ProcessCluster.start({ nodes: 1, advertised: [proxy.port], ports: leadTo });
    onTestFinished(() => nodes.destroy());
    return nodes;
  };
  return { proxy, begin, leadTo };
}

let local: ProcessCluster;
/** It advertises the address of `local`, as a cluster behind a tunnel does. */
let remote: ProcessCluster;

beforeAll(async () => {
  local = await ProcessCluster.start({ nodes: 1 });
  remote = await ProcessCluster.start({ nodes: 1, advertised: [portOf(local)] });
});
afterAll(() => Promise.all([local?.destroy(), remote?.destroy()]));

describe('another cluster at an advertised address', () => {
  it('gets no message, settlement or command', async () => {
    await Promise.all([setUp(local, 'a'), setUp(remote, 'a')]);
    await new OrderedProducer({ cluster: local.cluster }).send('a', { group: 'g', value: 'local' });
    const cluster = connect(remote.endpoints[0] as string);
    const worker = cluster.consumer({ topic: 'a', subscription: 's' });
    const seen: string[] = [];
    worker.events.on('connected', () => {});
    void worker.run(({ value }) => void seen.push(`${value}`));
    const producer = new OrderedProducer({ cluster });
    const values = Array.from({ length: 20 }, (_, index) => `${index}`);
    for (const value of values) await producer.send('a', { group: `g${value}`, value });
    await expect.poll(() => seen.toSorted(), { timeout: 20_000 }).toEqual(values.toSorted());
    worker.abort();
    expect(await stored({ cluster }, 'a')).toEqual(values);

    await cluster.admin.topics.delete('a');
    expect(await stored(local, 'a')).toEqual(['local']);
  });

  it('refuses a call of any client that names a cluster which is not its own', async () => {
    const [own, other] = await Promise.all([local, remote].map(({ admin }) => admin.cluster.get()));
    const client = new Client(local.endpoints[0] as string, credentials.createInsecure());
    onTestFinished(() => client.close());
    const { path, requestSerialize, responseDeserialize } = METHODS.ListTopics;
    const ask = async (id = '') => {
      const metadata = new Metadata();
      metadata.set(CLUSTER_HEADER, id);
      const grpc = await new Promise((resolve) =>
        client.makeUnaryRequest(path, requestSerialize, responseDeserialize, {}, metadata, (error) =>
          resolve(
            error === null ? 'ok' : `${fromServiceError(error).code} ${fromServiceError(error).outcome}`,
          ),
        ),
      );
      const headers = { 'content-type': 'application/json', [CLUSTER_HEADER]: id };
      const url = `http://127.0.0.1:${local.ports[0]?.http}/api/ListTopics`;
      return [grpc, (await fetch(url, { method: 'POST', headers, body: '{}' })).status];
    };
    expect(await ask(own?.clusterId)).toEqual(['ok', 200]);
    expect(await ask('')).toEqual(['ok', 200]);
    expect(await ask(other?.clusterId)).toEqual(['NEW_CLUSTER not-applied', 503]);
  });
});

describe('a cluster that ran before, and now has the endpoint', () => {
  it('gets no message and no settlement', async () => {
    const warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    onTestFinished(() => warnings.mockRestore());
    const { proxy, begin, leadTo } = await sharedEndpoint();
    const theirs = await begin();
    await setUp(theirs, 't');
    await new OrderedProducer({ cluster: theirs.cluster }).send('t', { group: 'g', value: 'theirs' });
    await theirs.killAll();
    const ours = await begin();
    await setUp(ours, 't');
    const cluster = connect(`127.0.0.1:${proxy.port}`);
    const producer = new OrderedProducer({ cluster });
    const handled: string[] = [];
    const worker = cluster.consumer({ topic: 't', subscription: 's' });
    onTestFinished(() => worker.abort());
    void worker.run(({ value }) => void handled.push(`${value}`));
    await producer.send('t', { group: 'g', value: 'ours' });
    await expect.poll(() => handled, { timeout: 20_000 }).toEqual(['ours']);

    await ours.killAll();
    leadTo([portOf(theirs)]);
    await theirs.startAll();
    await expect(producer.send('t', { group: 'g', value: 'ours' }, { timeout: 5_000 })).rejects.toThrow();
    const warning = [expect.stringContaining('create a new client'), expect.anything()];
    await expect.poll(() => warnings.mock.calls, { timeout: 20_000 }).toEqual([warning]);
    expect(await stored(theirs, 't')).toEqual(['theirs']);
    expect(handled).toEqual(['ours']);
  });
});

describe('a new cluster at the endpoint', () => {
  it.each([null, 'named'])(
    'makes the client start afresh, with the producer name %s',
    async (producerName) => {
      const warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
      onTestFinished(() => warnings.mockRestore());
      const { proxy, begin } = await sharedEndpoint();
      const first = await begin();
      await setUp(first, 't');
      const cluster = connect(`127.0.0.1:${proxy.port}`);
      const producer = new OrderedProducer({ cluster, producerName });
      await producer.send('t', { group: 'g', value: 'same' });
      const reading = new Reader({ cluster }).read({ topic: 't', timeout: 60_000 });
      await reading.next();
      const readError = reading.next().catch((error: unknown) => error);
      const worker = cluster.consumer({ topic: 't', subscription: 's' });
      const signals: AbortSignal[] = [];
      const handled: string[] = [];
      const running = worker.run(async ({ value, signal }) => {
        if (signals.push(signal) > 1) handled.push(`${value}`);
        else await new Promise((resolve) => signal.addEventListener('abort', resolve));
      });
      await expect.poll(() => signals.length, { timeout: 20_000 }).toBe(1);

      proxy.mode = 'silent';
      await first.killAll();
      const second = await begin();
      await setUp(second, 't');
      // It gets the old producer's id, and the sequence that the old producer would use next.
      const other = new OrderedProducer({ cluster: second.cluster });
      for (const value of ['same', 'next']) await other.send('t', { group: 'g', value });
      proxy.mode = 'open';
      proxy.reset();
      await cluster.admin.topics.list().catch(() => {});

      expect(await producer.send('t', { group: 'g', value: 'next' })).toMatchObject({
        sequence: 3,
        duplicate: false,
      });
      expect(await stored(second, 't')).toEqual(['same', 'next', 'next']);
      await expect.poll(() => handled, { timeout: 20_000 }).toEqual(['same', 'next', 'next']);
      expect(await readError).toMatchObject({ code: 'READ_RESET', details: { reason: 'replaced' } });
      expect(warnings).toHaveBeenCalledTimes(1);
      await Promise.all([worker.close(), running]);
    },
  );
});
