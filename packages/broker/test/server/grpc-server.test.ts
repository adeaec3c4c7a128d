import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { Client, credentials, Metadata, type ServiceError, status } from '@grpc/grpc-js';
import {
  brokerService,
  DEFAULT_LIMITS,
  decodeOrderedProduceResponse,
  fromServiceError,
  METHODS,
  RefusalError,
} from '@seriatim/protocol';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { defaultGrpcLimits, GrpcServer } from '../../src/server/grpc-server.ts';
import { FakeCluster } from '../api/fakes.ts';
import { openAccess } from '../api/open-access.ts';
import { cut, field, group, message, orders, request, value, varint, wrong } from '../api/wrong-requests.ts';

const limits = { ...DEFAULT_LIMITS, messageBytesMax: 2_000, requestBytesMax: 10_000 };
const cluster = new FakeCluster(2, 1, limits);
const server = new GrpcServer({
  ...openAccess(cluster),
  clock: cluster.clock,
  listen: { host: '127.0.0.1', port: 0 },
  limits: defaultGrpcLimits,
  onFailure: () => undefined,
});
let port = 0;
let client: Client;
beforeAll(async () => {
  port = await server.listen();
  server.serve(true);
  client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), {
    'grpc.max_send_message_length': -1,
  });
});
afterAll(async () => {
  client.close();
  await server.finishCalls(1_000);
  await server.close();
});

type Answer = { readonly error: ServiceError | null; readonly bytes: Buffer };
const same = (bytes: Buffer): Buffer => bytes;
function call(method: string, bytes: Buffer): Promise<Answer> {
  return new Promise((resolve) => {
    client.makeUnaryRequest(
      `/seriatim.v1.Broker/${method}`,
      same,
      same,
      bytes,
      new Metadata(),
      { deadline: Date.now() + 5_000 },
      (error, response) => resolve({ error, bytes: response ?? Buffer.alloc(0) }),
    );
  });
}

describe('a topic that this node has not heard of', () => {
  const calls = [
    ['DescribeTopic', field(1, 'orders')],
    ['OrderedProduce', cut],
    ['Produce', Buffer.concat([orders, message(value)])],
    ['GetRoute', Buffer.concat([orders, field(2, 'known')])],
    ['PinGroup', Buffer.concat([orders, field(2, 'known'), varint(3, 1)])],
    ['MoveGroups', Buffer.concat([orders, varint(2, 1), group('known')])],
    ['DescribeTraffic', orders],
    ['Fetch', orders],
    ['ListRoutes', Buffer.concat([orders, varint(3, 1)])],
  ] as const;

  /**
   * The first answer, or the code of the refusal; an endless stream is cancelled behind its first
   * response.
   */
  async function codeOf(method: string, bytes: Buffer): Promise<string> {
    if (!['Fetch', 'ListRoutes'].includes(method)) {
      const { error } = await call(method, bytes);
      return error === null ? 'answered' : fromServiceError(error).code;
    }
    const stream = client.makeServerStreamRequest(`/seriatim.v1.Broker/${method}`, same, same, bytes);
    return new Promise((resolve) => {
      stream.once('data', () => stream.cancel());
      stream.once('error', (error: ServiceError) =>
        resolve(error.code === status.CANCELLED ? 'answered' : fromServiceError(error).code),
      );
      stream.once('end', () => resolve('answered'));
    });
  }

  beforeEach(async () => {
    cluster.topicKnown = true;
    await call('OrderedProduce', request(message(value, group('known'))));
    cluster.topicKnown = false;
  });
  afterAll(() => {
    cluster.topicKnown = true;
    cluster.catchUp = async () => {};
  });

  test.each(calls)('%s finds it after catching up', async (method, bytes) => {
    cluster.catchUp = async () => {
      cluster.topicKnown = true;
    };
    expect(await codeOf(method, bytes)).toBe('answered');
  });

  test.each(calls)('%s says UNKNOWN_TOPIC only when catching up brought nothing', async (method, bytes) => {
    cluster.catchUp = async () => {};
    expect(await codeOf(method, bytes)).toBe('UNKNOWN_TOPIC');
  });

  test.each(calls)('%s says NOT_READY when the node can not catch up', async (method, bytes) => {
    cluster.catchUp = () => Promise.reject(new RefusalError('NOT_READY', 'no meta leader'));
    expect(await codeOf(method, bytes)).toBe('NOT_READY');
  });
});

describe('wrong input over gRPC', () => {
  test.each(wrong)(
    '%s is refused with a typed error, and nothing is applied',
    async (_what, method, bytes, code, grpc, text) => {
      const stored = cluster.partitions.map((partition) => partition.records.length);
      const { error } = await call(method, bytes);
      if (error === null) throw new Error('it was taken');
      expect(error.code).toBe(grpc);
      const refusal = fromServiceError(error);
      expect({ code: refusal.code, outcome: refusal.outcome }).toEqual({ code, outcome: 'not-applied' });
      expect(refusal.message).toMatch(text);
      expect(cluster.partitions.map((partition) => partition.records.length)).toEqual(stored);
    },
  );

  test('the node goes on', async () => {
    const { error, bytes } = await call('OrderedProduce', request(message(value, group('after all this'))));
    expect(error).toBeNull();
    expect(decodeOrderedProduceResponse(bytes)).toMatchObject({ successfulMessages: 1, sequences: [1] });
  });

  test('an unknown method is UNIMPLEMENTED', async () => {
    const { error } = await call('Nothing', Buffer.alloc(0));
    expect(error?.code).toBe(status.UNIMPLEMENTED);
  });

  test('a stream that ends inside a gRPC message, and one that is torn, hurt nobody', async () => {
    const session = connectHttp2(`http://127.0.0.1:${port}`);
    session.on('error', () => undefined);
    const headers = {
      ':method': 'POST',
      ':path': '/seriatim.v1.Broker/OrderedProduce',
      'content-type': 'application/grpc',
      te: 'trailers',
    };
    const half = session.request(headers);
    half.on('error', () => undefined);
    const answered = new Promise<Record<string, unknown>>((resolve) =>
      half.on('response', (given) => resolve(given)),
    );
    half.end(Buffer.from([0, 0, 0, 0, 100, 1, 2, 3]));
    expect((await answered)['grpc-status']).not.toBe('0');
    const torn = session.request(headers);
    torn.on('error', () => undefined);
    torn.write(Buffer.from([0, 0, 0, 1, 0, 1, 2, 3]));
    await new Promise((resolve) => setTimeout(resolve, 20));
    session.destroy();
    const { error } = await call('OrderedProduce', request(message(value, group('still there'))));
    expect(error).toBeNull();
  });

  test('bytes that are no HTTP/2 close their own connection only', async () => {
    const closed = new Promise<void>((resolve) => {
      const socket = connect({ host: '127.0.0.1', port });
      socket.on('error', () => undefined);
      socket.on('close', () => resolve());
      socket.on('data', () => undefined);
      socket.write(Buffer.from(`GET / HTTP/1.1\r\n\r\n${'\0'.repeat(2_000)}`));
    });
    await closed;
    const { error } = await call('OrderedProduce', request(message(value, group('still there'))));
    expect(error).toBeNull();
  });
});

describe('the gRPC server', () => {
  const services = [...new Set(Object.values(METHODS).map(({ path }) => path.split('/')[1] ?? ''))];

  const check = (service: string): Promise<Buffer> =>
    new Promise<Buffer>((resolve, reject) => {
      client.makeUnaryRequest(
        '/grpc.health.v1.Health/Check',
        same,
        same,
        field(1, service),
        (error, response) => (error === null && response !== undefined ? resolve(response) : reject(error)),
      );
    });

  test.each(['', ...services])('answers the health check of "%s"', async (service) => {
    expect([...(await check(service))]).toEqual([8, 1]);
  });

  test('answers the first health checks together, and follows later changes', async () => {
    server.serve(false);
    expect((await Promise.all([check(''), check('')])).map((bytes) => bytes[1])).toEqual([2, 2]);
    server.serve(true);
    expect([...(await check(''))]).toEqual([8, 1]);
  });

  const reflect = (question: Buffer): Promise<string> =>
    new Promise<string>((resolve, reject) => {
      const stream = client.makeBidiStreamRequest(
        '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo',
        same,
        same,
      );
      stream.on('data', (response: Buffer) => {
        resolve(response.toString('latin1'));
        stream.end();
      });
      stream.on('error', reject);
      stream.write(question);
    });

  test('lists all services by reflection, and gives the files by their names', async () => {
    const listed = await reflect(field(7, '*'));
    for (const service of [...services, 'grpc.health.v1.Health']) expect(listed).toContain(service);
    expect(await reflect(field(3, 'seriatim/v1/message.proto'))).toContain('message_group');
  });

  test('ends a reading stream with SHUTTING_DOWN when it shuts down', async () => {
    const stream = client.makeServerStreamRequest(
      '/seriatim.v1.Broker/Fetch',
      brokerService.Fetch.requestSerialize,
      same,
      {
        topic: 'orders',
        partition: 0,
        offset: 0,
        from: 0,
        untilEnd: false,
        group: '',
        responseBytes: 0,
        followGroup: false,
        routeEpoch: 0,
      },
    );
    const ended = new Promise<ServiceError>((resolve) =>
      stream.on('error', (error) => resolve(error as ServiceError)),
    );
    await new Promise((resolve) => stream.once('data', resolve));
    await server.finishCalls(1_000);
    expect(fromServiceError(await ended).code).toBe('SHUTTING_DOWN');
    expect(server.callsInFlight).toBe(0);
  });

  test('ends a stream that opens while it shuts down, so that the stop does not wait for it', async () => {
    await server.finishCalls(0);
    const stream = client.makeBidiStreamRequest('/seriatim.v1.Broker/OrderedProduceStream', same, same);
    const ended = new Promise<ServiceError>((resolve) => stream.on('error', resolve).resume());
    expect(fromServiceError(await ended).code).toBe('SHUTTING_DOWN');
    expect(server.callsInFlight).toBe(0);
  });
});
