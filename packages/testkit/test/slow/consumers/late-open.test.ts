import { Cluster, OrderedProducer } from '@seriatim/client';
import { expect, it } from 'vitest';
import { addressOf } from '../../../src/nodes/node-addresses.ts';
import { SUBSCRIPTION, TOPIC, TopicCluster } from '../../../src/nodes/topic-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';
import { SimulatedProcess } from '../../../src/simulation/simulated-process.ts';

const VALUES = [...'012345678'];

/**
 * A consumer's first open to node 3 is held up, and a partition moves from node 1 to node 3. The
 * consumer gets node 1's responses after `responseMilliseconds`. The held open arrives 200 ms after
 * the hand-over, and its cancellation 50 ms later.
 */
async function handOverBeforeOpen(responseMilliseconds) {
  const random = new Random('late open');
  const nodes = new TopicCluster(random.fork('cluster'));
  await nodes.form();
  const { scheduler, world } = nodes;
  const ports = (id) => nodes.clientPorts(random, new SimulatedProcess(scheduler, id, 1));
  const shard = nodes.shards.find((one) => world.leaderOf(one)?.node === 1);
  const handled = [];
  const lost = [];
  let sendHeldOpen = null;

  const plain = ports(1_001);
  const connect = (address) => {
    const inner = plain.transport.connect(address);
    const consume = (listener) => {
      if (address !== addressOf(3) || sendHeldOpen !== null) {
        const response = (bytes) =>
          void scheduler.sleep(responseMilliseconds).then(() => listener.response(bytes));
        const ended = (error) => void scheduler.sleep(responseMilliseconds).then(() => listener.ended(error));
        return inner.consume(address === addressOf(1) ? { response, ended } : listener);
      }
      const call = new Promise((resolve) => {
        sendHeldOpen = () => resolve(inner.consume(listener));
      });
      return {
        send: (...args) => void call.then((stream) => stream.send(...args)),
        cancel: () => void call.then((stream) => scheduler.sleep(50).then(() => stream.cancel())),
      };
    };
    return { ...inner, consume };
  };

  const scenario = async () => {
    const producer = new OrderedProducer({ cluster: new Cluster(ports(1_000)) });
    await scheduler.sleep(3_000);
    await Promise.all(VALUES.map((value) => producer.send(TOPIC, { group: `g${value}`, value })));
    const cluster = new Cluster({ ...plain, transport: { connect }, quiet: true });
    const consumer = cluster.consumer({ topic: TOPIC, subscription: SUBSCRIPTION });
    consumer.events.on('leaseLost', ({ code }) => lost.push(code));
    const handle = async ({ value }) => {
      await scheduler.sleep(1_000);
      handled.push(`${value}`);
    };
    void consumer.run(handle, { concurrency: 16 });
    // The consumer has leases from node 1 by then.
    await scheduler.sleep(400);
    world.leaderOf(shard).replica.transfer(world.nodes.get(3).host.get(shard).replica);
    await scheduler.sleep(200);
    expect(world.leaderOf(shard).node).toBe(3);
    sendHeldOpen();
    await scheduler.sleep(6_000);
  };
  await nodes.finish(scenario(), 60_000);
  return { lost, handled: handled.toSorted() };
}

it('a hand-over repeats nothing if it overtakes the first open to the new leader', async () => {
  expect(await handOverBeforeOpen(300)).toEqual({ lost: [], handled: VALUES });
});

it('an open that arrives after its replacement repeats nothing', async () => {
  expect(await handOverBeforeOpen(0)).toEqual({ lost: [], handled: VALUES });
});
