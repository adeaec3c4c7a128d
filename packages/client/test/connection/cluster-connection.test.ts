import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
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
