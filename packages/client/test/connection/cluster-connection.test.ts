import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import type { BrokerTransport } from '../../src/contracts/ports.ts';
import { FakeBroker } from '../support/fake-broker.ts';
import { FakeTransport } from '../support/fake-transport.ts';
import { TestClock } from '../support/test-clock.ts';

const NODES = ['n:1', 'n:2', 'n:3'];
const UNFIT = new RefusalError('NO_META_LEADER', 'this node waits for its disk; ask another node');

function setUp(endpoints: readonly string[]) {
  const clock = new TestClock(5);
  const transport = new FakeTransport(new FakeBroker(NODES), clock);
  return { clock, transport, cluster: new Cluster({ endpoints, transport, clock }) };
}

describe('after a node has refused a call for lack of the meta shard, the client', () => {
  it('chooses other nodes for a while', async () => {
    const { clock, cluster } = setUp(NODES);
    const picked = (): string[] =>
      [...new Set([...NODES, ...NODES].map(() => cluster.pick().address))].sort();
    await clock.until(cluster.refresh());
    cluster.refused(cluster.link('n:2'), UNFIT);
    expect(picked()).toEqual(['n:1', 'n:3']);
    expect(cluster.pick('n:2').address).toBe('n:2');
    await clock.pass(5_000);
    expect(picked()).toEqual(NODES);
  });

  it('connects again if the address may be that of a balancer', async () => {
    const { clock, cluster, transport } = setUp(['door:1']);
    const refusals = [UNFIT];
    const call = cluster.retrying('InitProducer', {}, async () => {
      if (refusals.length > 0) throw refusals.pop();
    });
    await clock.until(call);
    expect([...transport.reconnected]).toEqual(['door:1']);
  });
});

it.each([
  [1, []],
  [2, ['door:1']],
])('after %i refusals with NOT_READY, the client has connected again to %j', async (count, expected) => {
  const { clock, cluster, transport } = setUp(['door:1']);
  let left = count;
  const call = cluster.retrying('GetState', {}, async () => {
    if (left-- > 0) throw new RefusalError('NOT_READY', 'this node waits for its disk');
  });
  await clock.until(call);
  expect([...transport.reconnected]).toEqual(expected);
});

it.each([
  ['that reaches a majority', ['n:1'], [false, true, true]],
  ['that was asked first, if all are cut off', NODES, [true, false, false]],
])('a description of the cluster comes from the node %s', async (_, cutOff, expected) => {
  const clock = new TestClock(5);
  const broker = new FakeBroker(NODES);
  const inner = new FakeTransport(broker, clock);
  const viewOf = (address: string) => {
    const reaches = (other: string) =>
      other === address || !(cutOff.includes(address) || cutOff.includes(other));
    const { nodes, ...rest } = broker.describe();
    return { ...rest, nodes: nodes.map((node) => ({ ...node, alive: reaches(node.address) })) };
  };
  const transport: BrokerTransport = {
    connect: (address) => ({ ...inner.connect(address), call: async () => viewOf(address) as never }),
  };
  const cluster = new Cluster({ endpoints: NODES, transport, clock });
  const { nodes } = await clock.until(cluster.admin.cluster.get());
  expect(nodes.map(({ alive }) => alive)).toEqual(expected);
});
