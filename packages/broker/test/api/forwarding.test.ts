import type { NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { FORWARDED_LIST, FORWARDED_PRODUCE, forward } from '../../src/api/forwarding.ts';
import { apiClient } from './api-client.ts';
import { FakeCluster } from './fakes.ts';

const origin = { name: 'shop', createdMs: 1, address: '' };

function forwardWith(refusal: RefusalError): Promise<Buffer | null> {
  const { context } = new FakeCluster(1, 1).client;
  const calls = { call: () => Promise.reject(refusal), handle: () => {} };
  return forward(
    { ...context, calls },
    2 as NodeId,
    FORWARDED_PRODUCE,
    { origin, request: Buffer.from('request') },
    1_000,
  );
}

test('a node keeps a request that the other node cannot serve now', async () => {
  expect(await forwardWith(new RefusalError('NOT_READY', 'the node still starts'))).toBeNull();
});

test('a forwarded request without an answer has an unknown outcome', async () => {
  const lost = new RefusalError('PEER_UNREACHABLE', 'the connection was lost', { outcome: 'unknown' });
  await expect(forwardWith(lost)).rejects.toBe(lost);
});

test('a final refusal of the other node reaches the client', async () => {
  const full = new RefusalError('TOO_MANY_GROUPS', 'the topic is full');
  await expect(forwardWith(full)).rejects.toBe(full);
});

test('the other node refuses a revoked caller for good', async () => {
  const cluster = new FakeCluster(1, 2);
  const admitRelayed = (): never => {
    throw new RefusalError('NOT_READY', 'the identity is not known');
  };
  apiClient({ ...cluster.context(2 as NodeId), admitRelayed });
  const { context } = cluster.client;
  const deadline = context.clock.now() + 1_000;
  const answers = await Promise.allSettled([
    forward(context, 2 as NodeId, FORWARDED_PRODUCE, { origin, request: Buffer.alloc(0) }, deadline),
    forward(context, 2 as NodeId, FORWARDED_LIST, { origin, name: 'ListTopics', request: {} }, deadline),
  ]);
  const refused = { reason: { code: 'UNAUTHENTICATED' } };
  expect(answers).toMatchObject([refused, refused]);
});
