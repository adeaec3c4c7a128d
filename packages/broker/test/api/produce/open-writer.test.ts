import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { FakeCluster } from '../fakes.ts';

const opening = { topic: 'orders', producerName: 'billing', epoch: 0, producerId: 0 };
const asking = { ...opening, groups: [] as string[], instance: 'one', previousEpoch: 0 };

describe('OpenWriter', () => {
  it('takes the next epoch of the name and fences every partition, also those that other nodes lead', async () => {
    const cluster = new FakeCluster(4, 2);
    const first = await cluster.client.call('OpenWriter', asking, cluster.deadline());
    expect(first).toMatchObject({ producerId: 500, epoch: 1, partitionErrors: [] });
    const late = await cluster.client.call('OpenWriter', asking, cluster.deadline());
    expect(late).toMatchObject({ epoch: 1, opened: false });
    const second = await cluster.client.call(
      'OpenWriter',
      { ...asking, previousEpoch: 1 },
      cluster.deadline(),
    );
    expect(second).toMatchObject({ producerId: 500, epoch: 2 });
    for (const partition of cluster.partitions) {
      expect(partition.openings.map(({ epoch }) => epoch)).toEqual([1, 2]);
    }
  });

  it('answers groups in the order asked, and asks only the partitions that have them', async () => {
    const cluster = new FakeCluster(3, 2);
    cluster.addRoute('a', 2);
    cluster.addRoute('b', 0);
    const { producerId, epoch } = await cluster.client.call('OpenWriter', asking, cluster.deadline());
    for (const partition of cluster.partitions) partition.openings.length = 0;
    const request = { ...asking, producerId, epoch, groups: ['b', 'a'] };
    const answer = await cluster.client.call('OpenWriter', request, cluster.deadline());
    expect(answer).toMatchObject({
      partitions: [0, 2],
      lastProducerSequences: [3, 3],
      lastGroupSequences: [5, 5],
    });
    expect(cluster.partitions.map(({ openings }) => openings.length)).toEqual([1, 0, 1]);
    expect(cluster.partitions[2]?.openings[0]?.groups).toMatchObject([{ routeEpoch: 1 }]);
  });

  it('gives a group without a route one first: only then nothing of it can be stored elsewhere', async () => {
    const cluster = new FakeCluster(3, 1);
    const answer = await cluster.client.call(
      'OpenWriter',
      { ...asking, groups: ['new'] },
      cluster.deadline(),
    );
    expect(cluster.routes.map(({ group }) => group)).toEqual(['new']);
    expect(answer.partitionErrors).toEqual([]);
  });

  it('asks a partition that the topic got while a group waited for its route', async () => {
    const cluster = new FakeCluster(1, 1);
    cluster.addRoute('a', 0);
    const opened = cluster.client.call('OpenWriter', { ...asking, groups: ['b'] }, cluster.deadline());
    cluster.grow(1);
    // Meta answers the opening first, and then gives the route.
    expect(await opened).toMatchObject({ partitions: [1], partitionErrors: [] });
    expect(cluster.partitions[1]?.openings).toMatchObject([{ groups: [{ routeEpoch: 2 }] }]);
  });

  it('says which groups it knows nothing of when a partition has no leader', async () => {
    const cluster = new FakeCluster(2, 2);
    cluster.addRoute('a', 0);
    cluster.addRoute('b', 1);
    cluster.leaders[1] = 0;
    const answer = await cluster.client.call(
      'OpenWriter',
      { ...asking, groups: ['a', 'b'] },
      cluster.deadline(),
    );
    expect(answer.partitionErrors).toMatchObject([{ partition: 1, code: 'NO_LEADER', messageIndexes: [1] }]);
    expect(answer.lastProducerSequences[0]).toBe(3);
  });

  it('names the groups that have displaced the producer', async () => {
    const cluster = new FakeCluster(1, 1);
    cluster.addRoute('a', 0);
    const [partition] = cluster.partitions;
    if (partition === undefined) throw new Error('no partition');
    partition.positions = () => [{ known: false, lastProducerSequence: 0, lastGroupSequence: 9 }];
    const answer = await cluster.client.call('OpenWriter', { ...asking, groups: ['a'] }, cluster.deadline());
    expect(answer.partitionErrors).toMatchObject([{ code: 'WRITER_UNKNOWN', messageIndexes: [0] }]);
  });

  it('refuses an older instance, whether meta or a partition knows of the newer one', async () => {
    const cluster = new FakeCluster(2, 1);
    const { producerId, epoch } = await cluster.client.call('OpenWriter', asking, cluster.deadline());
    await cluster.client.call('OpenWriter', { ...asking, previousEpoch: 1 }, cluster.deadline());
    const older = { ...asking, producerId, epoch };
    await expect(cluster.client.call('OpenWriter', older, cluster.deadline())).rejects.toMatchObject({
      code: 'PRODUCER_FENCED',
    });
    cluster.writers.clear();
    for (const partition of cluster.partitions) {
      partition.positions = () => {
        throw new RefusalError('PRODUCER_FENCED', 'epoch 2 here');
      };
    }
    await expect(cluster.client.call('OpenWriter', older, cluster.deadline())).rejects.toMatchObject({
      code: 'PRODUCER_FENCED',
    });
  });

  it('says of a partition that gave no answer in time that it may have opened the writer', async () => {
    const cluster = new FakeCluster(1, 1);
    const [partition] = cluster.partitions;
    if (partition === undefined) throw new Error('no partition');
    const outcomes = ['unknown', 'not-applied'] as const;
    for (const [previousEpoch, outcome] of outcomes.entries()) {
      partition.positions = () => {
        throw new RefusalError('DEADLINE', 'no answer', { outcome });
      };
      const answer = await cluster.client.call(
        'OpenWriter',
        { ...asking, previousEpoch },
        cluster.deadline(),
      );
      expect(answer.partitionErrors).toMatchObject([{ notApplied: outcome === 'not-applied' }]);
    }
  });

  it('refuses a producer id that nobody was given', async () => {
    const cluster = new FakeCluster(1, 1);
    const request = { ...asking, epoch: 1, producerId: 1_000 };
    await expect(cluster.client.call('OpenWriter', request, cluster.deadline())).rejects.toMatchObject({
      code: 'INVALID_REQUEST',
      message: expect.stringContaining('1000 was never given out'),
    });
  });

  it('refuses names, groups and epochs that are none', async () => {
    const cluster = new FakeCluster(1, 1);
    const refused = (change: object) =>
      cluster.client
        .call('OpenWriter', { ...asking, ...change }, cluster.deadline())
        .catch((error: RefusalError) => error.code);
    expect(await refused({ producerName: '' })).toBe('INVALID_PRODUCER_NAME');
    expect(await refused({ producerName: 'x'.repeat(257) })).toBe('INVALID_PRODUCER_NAME');
    expect(await refused({ instance: '' })).toBe('INVALID_REQUEST');
    expect(await refused({ instance: 'x'.repeat(65) })).toBe('INVALID_REQUEST');
    expect(await refused({ epoch: 3 })).toBe('INVALID_REQUEST');
    expect(await refused({ groups: [''] })).toBe('INVALID_GROUP');
    expect(await refused({ groups: new Array(4097).fill('g') })).toBe('BATCH_TOO_LARGE');
    expect(await refused({ topic: 'none' })).toBe('UNKNOWN_TOPIC');
  });
});
