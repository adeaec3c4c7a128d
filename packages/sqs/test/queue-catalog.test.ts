import { type Cluster, SeriatimError } from '@seriatim/client';
import { expect, it, vi } from 'vitest';
import { DEFAULT_ATTRIBUTES } from '../src/queue-attributes.ts';
import { QueueCatalog, type QueueDefinition } from '../src/queue-catalog.ts';

const QUEUE = { name: 'q.fifo', topicId: 1, purgedAt: 0, attributes: DEFAULT_ATTRIBUTES } as QueueDefinition;

function stage() {
  const [send, log, reset, alter] = [vi.fn(), vi.fn(), vi.fn(), vi.fn()];
  const list = async () => [{ name: 'sqs', poisonPolicy: 'skip', deadLetterTopic: 'dead' }];
  const admin = { topics: { create() {} }, subscriptions: { list, reset, alter } };
  const cluster = { admin, producer: () => ({ send, abort() {} }) } as unknown as Cluster;
  return { catalog: new QueueCatalog(cluster, { log }), send, log, reset, alter };
}

it.each(['PERMISSION_DENIED', 'DISK_FULL', 'CLOSED'] as const)('purges despite %s', async (code) => {
  const { catalog, send, log, reset } = stage();
  send.mockRejectedValue(new SeriatimError(code, 'refused'));
  await catalog.purge(QUEUE);
  expect(reset).toHaveBeenCalledOnce();
  expect(log).toHaveBeenCalledWith(expect.stringContaining('purged, but'));
});

it("keeps an operator's poison policy when the visibility timeout changes", async () => {
  const { catalog, alter } = stage();
  await catalog.change(QUEUE, { VisibilityTimeout: '5' });
  expect(alter.mock.lastCall?.[2]).toEqual({ lease: 5_000 });
});
