import { Client, credentials } from '@grpc/grpc-js';
import { fromServiceError, METHODS } from '@seriatim/protocol';
import { expect, onTestFinished, test } from 'vitest';
import { defaultGrpcLimits, GrpcServer } from '../../src/server/grpc-server.ts';
import { HeapGuard, STREAMS_MIN } from '../../src/server/heap-guard.ts';
import { FakeCluster } from '../api/fakes.ts';
import { openAccess } from '../api/open-access.ts';
import { field, orders } from '../api/wrong-requests.ts';

const OVERLOADED = expect.objectContaining({ code: 'OVERLOADED', outcome: 'not-applied' });

test('a nearly full heap refuses only what would take more of it', () => {
  const heap = { usedPart: 0.74 };
  const guard = new HeapGuard(heap);
  const growing = [
    () => guard.admitCall('CreateTopic', {}),
    () => guard.admitCall('AlterTopic', { partitions: 9 }),
    () => guard.admitCall('CreateSubscription', {}),
    () => guard.admitStream(STREAMS_MIN),
  ];
  for (const call of growing) expect(call).not.toThrow();
  heap.usedPart = 0.75;
  for (const call of growing) expect(call).toThrow(OVERLOADED);
  expect(() => guard.admitCall('AlterTopic', { partitions: 0 })).not.toThrow();
  expect(() => guard.admitCall('DeleteTopic', {})).not.toThrow();
  expect(() => guard.admitStream(STREAMS_MIN - 1)).not.toThrow();
});

test('a node with a nearly full heap refuses a new topic, and answers other calls', async () => {
  const cluster = new FakeCluster(2, 1);
  const server = new GrpcServer({
    ...openAccess(cluster),
    clock: cluster.clock,
    heapGuard: new HeapGuard({ usedPart: 0.9 }),
    listen: { host: '127.0.0.1', port: 0 },
    limits: defaultGrpcLimits,
    onFailure: () => undefined,
  });
  const client = new Client(`127.0.0.1:${await server.listen()}`, credentials.createInsecure());
  onTestFinished(() => {
    client.close();
    return server.close();
  });
  const same = (bytes: Buffer): Buffer => bytes;
  const call = (path: string, request: Buffer): Promise<unknown> =>
    new Promise((resolve) =>
      client.makeUnaryRequest(path, same, same, request, (error) =>
        resolve(error && fromServiceError(error)),
      ),
    );
  expect(await call(METHODS.CreateTopic.path, field(1, 'more'))).toEqual(OVERLOADED);
  expect(await call(METHODS.DescribeTopic.path, orders)).toBeNull();
});
