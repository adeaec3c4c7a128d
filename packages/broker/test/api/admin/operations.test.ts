import { describe, expect, it } from 'vitest';
import { NO_LEADER } from '../fake-administration.ts';
import { FakeCluster } from '../fakes.ts';

const rates = (bytesPerSecond: number) => ({ bytesPerSecond, messagesPerSecond: 0 });

describe('the traffic of a topic', () => {
  function setUp() {
    const cluster = new FakeCluster(2, 1);
    const [first, second] = cluster.topic.partitions.map(({ shard }) => cluster.administration.at(shard));
    if (first === undefined || second === undefined) throw new Error('two partitions are needed');
    first.received = {
      ...rates(1_000.4),
      groups: [600, 250, 100].map((bytes) => ({ group: `g${bytes}`, ...rates(bytes) })),
    };
    second.received = { ...rates(500), groups: [{ group: 'other', ...rates(500) }] };
    const describeTraffic = (topGroups: number) =>
      cluster.client.call('DescribeTraffic', { topic: 'orders', topGroups }, cluster.deadline());
    return { second, describeTraffic };
  }

  it('has the load of each partition, the hottest groups, and the moves that balance it', async () => {
    const { partitions, groups, moves } = await setUp().describeTraffic(2);
    expect(partitions).toEqual([
      { partition: 0, ...rates(1_000), percentOfMean: 133, code: '' },
      { partition: 1, ...rates(500), percentOfMean: 67, code: '' },
    ]);
    expect(groups.map(({ group }) => group)).toEqual(['g600', 'other']);
    expect(moves).toEqual([{ group: 'g250', fromPartition: 0, toPartition: 1 }]);
  });

  it('has no plan while a partition can not be asked', async () => {
    const { describeTraffic, second } = setUp();
    second.refusal = NO_LEADER;
    const { partitions, moves } = await describeTraffic(0);
    expect(partitions).toMatchObject([{ percentOfMean: 0 }, { percentOfMean: 0, code: 'NO_LEADER' }]);
    expect(moves).toEqual([]);
  });
});
