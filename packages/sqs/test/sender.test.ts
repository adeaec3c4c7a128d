import { EventEmitter } from 'node:events';
import { type Cluster, SeriatimError } from '@seriatim/client';
import { expect, it } from 'vitest';
import type { QueueDefinition } from '../src/queue-catalog.ts';
import { QueueWriter } from '../src/queue-writer.ts';
import { REFUSING_GROUPS_MAX } from '../src/sender.ts';

it('forgets the refusing group that was used longest ago, and still stores its messages', async () => {
  const counts = { sent: 0, refused: 0, stored: 0 };
  const refusal = new SeriatimError('WRITER_UNKNOWN', 'forgotten');
  const producer = ({ producerName }: { producerName?: string }) => ({
    events: new EventEmitter(),
    pendingBytes: 0,
    pendingMessages: 0,
    positions: async () => [],
    resumeGroup: () => true,
    send: async () => {
      if (producerName === undefined) return { partition: 0, offset: counts.stored++, routeEpoch: 1 };
      counts.refused++;
      throw refusal;
    },
  });
  const admin = { topics: { get: async () => ({ partitions: [] }) } };
  const identity = { generation: 0 };
  const cluster = { clock: { now: () => 0 }, identity, retrying: async () => {}, admin, producer };
  const definition = { name: 'q.fifo', topicId: 1, attributes: {} } as QueueDefinition;
  const writer = new QueueWriter(cluster as unknown as Cluster, () => definition, 2 * REFUSING_GROUPS_MAX);
  const refusalsOf = async (group: string): Promise<number> => {
    const before = counts.refused;
    const fields = {
      deduplicationId: String(counts.sent++),
      hasRequestTrace: false,
      bytes: 1,
      checksums: {},
    };
    await writer.send([{ message: { group, value: 'x' }, ...fields }]);
    return counts.refused - before;
  };
  for (let index = 0; index < REFUSING_GROUPS_MAX; index++) await refusalsOf(`g${index}`);
  const refusals: number[] = [];
  for (const group of ['g0', 'new', 'g0', 'g1', 'g1']) refusals.push(await refusalsOf(group));
  expect(refusals).toEqual([0, 1, 0, 1, 0]);
  expect(counts.stored).toBe(counts.sent);
});
