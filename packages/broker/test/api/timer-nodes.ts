import { decodeOrderedProduceResponse, type SmallCalls } from '@seriatim/protocol';
import { encodeRequest } from '../../../protocol/test/request-bytes.ts';
import { leading, tick } from '../partition/leader/append/timing.ts';
import { FakeCluster } from './fakes.ts';

/** Two nodes with a real partition each. Group a is on the node that is called, b on the other. */
export async function timerNodes() {
  const cluster = new FakeCluster(2, 2);
  const setups = [await leading(), await leading()] as const;
  for (const [at, { partition }] of setups.entries())
    Object.assign(cluster.partitions[at] ?? {}, { asPartition: () => partition });
  cluster.addRoute('a', 0);
  cluster.addRoute('b', 1);

  async function driven<T>(call: Promise<T>): Promise<T> {
    let isOver = false;
    void Promise.allSettled([call]).then(() => {
      isOver = true;
    });
    while (!isOver) for (const setup of setups) await tick(setup);
    return call;
  }
  const deadline = cluster.deadline(60_000);
  return {
    cluster,
    setups,
    call: <Name extends keyof SmallCalls>(name: Name, request: SmallCalls[Name][0]) =>
      driven(cluster.client.call(name, request, deadline)),
    /** A text in `messages` is a placeholder of that group. */
    async send(messages: readonly (string | object)[], timers: readonly object[], head: object = {}) {
      const request = encodeRequest('OrderedProduce', {
        topic: 'orders',
        messages: messages.map((one) => (typeof one === 'string' ? { messageGroup: one } : one)),
        timers: timers.map((timer) => ({ group: 'a', name: 't', ...timer })),
        ...head,
      });
      return decodeOrderedProduceResponse(await driven(cluster.client.orderedProduce(request, deadline)));
    },
  };
}
