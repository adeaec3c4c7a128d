/** Where the sender of the SQS endpoint learns a message's route epoch. */
import { TestBroker } from '@seriatim/testing';
import { expect, it, vi } from 'vitest';
import type { QueueDefinition } from '../../../packages/sqs/src/queue-catalog.ts';
import { Sender } from '../../../packages/sqs/src/sender.ts';

const outgoing = {
  message: { group: 'g', value: 'v' },
  deduplicationId: 'a',
  hasRequestTrace: false,
  bytes: 1,
  checksums: {},
};

it('takes the route epoch from the receipt, without a read', async () => {
  await using broker = await TestBroker.start();
  const { cluster } = broker;
  const { name, id: topicId } = await cluster.admin.topics.create({ name: 'q.fifo', partitions: 1 });
  const times = { createdSeconds: 0, modifiedSeconds: 0, purgedAt: 0, scopeChangedAt: 0 };
  const definition = { name, topicId, attributes: {}, tags: new Map(), version: 0, ...times };
  const sender = new Sender(cluster, definition as QueueDefinition, 10);
  await sender.opened;
  const reader = vi.spyOn(cluster, 'reader');
  const [result] = await sender.send([outgoing]);
  expect(reader).not.toHaveBeenCalled();
  sender.close();
  const [stored] = await broker.messages(name);
  expect(result).toEqual({
    status: 'fulfilled',
    value: { partition: 0, offset: 0, routeEpoch: stored?.routeEpoch },
  });
});
