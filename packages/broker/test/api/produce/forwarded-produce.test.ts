import type { NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { forwardProduce } from '../../../src/api/produce/forwarded-produce.ts';
import { FakeCluster } from '../fakes.ts';

function forwardWith(refusal: RefusalError): Promise<Buffer | null> {
  const { context } = new FakeCluster(1, 1).client;
  const calls = { call: () => Promise.reject(refusal), handle: () => {} };
  return forwardProduce({ ...context, calls }, 2 as NodeId, Buffer.from('request'), 1_000);
}

test('a node keeps a request that a node of an earlier release refuses', async () => {
  expect(await forwardWith(new RefusalError('NOT_READY', 'the kind is not known'))).toBeNull();
});

test('a forwarded request without an answer has an unknown outcome', async () => {
  const lost = new RefusalError('PEER_UNREACHABLE', 'the connection was lost', { outcome: 'unknown' });
  await expect(forwardWith(lost)).rejects.toBe(lost);
});
