import type { Index } from '@seriatim/raft';
import { expect, test } from 'vitest';
import { decodeCommand } from '../../../src/meta/command-codec.ts';
import { executeCommand } from '../../../src/meta/execute.ts';
import { readImage } from '../../../src/meta/image.ts';
import { MetaTables } from '../../../src/meta/meta-tables.ts';
import { RouteTable } from '../../../src/meta/route-table.ts';
import { finish } from '../fakes.ts';

// test/always/releases opens a whole cluster of that release. These cases do not show in its answers.

test('a block of producer ids that the first release reserved is not given out again', () => {
  const tables = new MetaTables();
  const reserve = (version: number, count: number) => {
    const json = Buffer.from(`{"type":"reserveProducerIds","count":${count}}`);
    return executeCommand(tables, decodeCommand(Uint8Array.of(version, 1, ...json)), 1 as Index);
  };
  reserve(1, 1_000);
  expect(reserve(2, 1)).toEqual({ type: 'producerIds', first: 1_001 });
});

test('an image of a cluster that never had a subscription is read', () => {
  const topic = { id: 1, name: 'orders', partitions: [], replicas: 1, ready: true, groupsMax: 5 };
  const document = Buffer.from(
    JSON.stringify({
      applied: 9,
      clusterId: 'c',
      featureLevel: 2,
      metaReplicas: [],
      next: { topic: 2, shard: 2, replica: 1_000, operation: 2, producer: 1_001, subscription: 1 },
      nodes: [],
      topics: [{ ...topic, retentionMilliseconds: 7_000, retentionBytes: 8, token: 't' }],
      operations: [],
      writers: [],
      subscriptions: [],
    }),
  );
  const head = Buffer.from([1, 0, 0, 0, 0, 1, 0, 0, 0]);
  head.writeUInt32LE(document.length, 1);
  const { tables } = finish(readImage([head, document, ...new RouteTable(0, 5).image()]));
  expect(tables.topicsByName.get('orders')).toMatchObject({
    ...topic,
    retentionMs: 7_000,
    retentionBytes: 8,
    groupTtlMs: 1_000 * 365 * 86_400_000,
  });
  expect(tables.topicsByName.get('orders')).not.toHaveProperty('token');
  expect(tables.next).toMatchObject({ producer: 1_001, repair: 1, epochOffset: 0 });
});
