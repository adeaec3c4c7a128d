/** Loads that exceed a node's file descriptors, and the streams of one connection. */
import { setMaxListeners } from 'node:events';
import { expect, onTestFinished } from 'vitest';
import { ProcessCluster } from './process-cluster.ts';

/** With 40 groups, each of a topic's 8 partitions gets messages. */
const BATCH = Array.from({ length: 40 }, (_, at) => ({ group: `g${at}`, value: 'x' }));
const TOPICS_AT_ONCE = 20;

async function eachTopic(count: number, run: (name: string) => Promise<void>): Promise<void> {
  for (let first = 0; first < count; first += TOPICS_AT_ONCE) {
    const length = Math.min(TOPICS_AT_ONCE, count - first);
    await Promise.all(Array.from({ length }, (_, at) => run(`t${first + at}`)));
  }
}

/** Writes default topics on one node with few descriptors, restarts it, and reads them all. */
export async function serveManyTopics(descriptors: number, topics: number): Promise<void> {
  const nodes = await ProcessCluster.start({ nodes: 1 });
  onTestFinished(() => nodes.destroy());
  const { cluster } = nodes;
  const node = nodes.node(1);
  await nodes.kill(node);
  node.wrapper = ['sh', '-c', `ulimit -n ${descriptors}; exec "$0" "$@"`];
  await nodes.startAll();
  const producer = cluster.producer();
  await eachTopic(topics, async (name) => {
    await cluster.admin.topics.create({ name });
    await producer.send(name, BATCH);
  });
  await producer.close();
  expect(await nodes.stop(node)).toBe(true);

  nodes.launch(node);
  await nodes.ready(300_000);
  let read = 0;
  await eachTopic(topics, async (topic) => {
    for await (const batch of cluster.reader().readBatches({ topic, untilEnd: true })) read += batch.length;
  });
  expect(read).toBe(topics * BATCH.length);
  expect(nodes.unexpectedEnds).toEqual([]);
}

/** Opens readers of different groups at once on one `Cluster`, and sends while they are open. */
export async function serveManyReaders(readers: number): Promise<void> {
  const nodes = await ProcessCluster.start({ nodes: 1 });
  onTestFinished(() => nodes.destroy());
  const { cluster } = nodes;
  await cluster.admin.topics.create({ name: 'chats' });
  const groups = Array.from({ length: readers }, (_, at) => `g${at}`);
  const messages = groups.map((group) => ({ group, value: 'x' }));
  const producer = cluster.producer();
  await producer.send('chats', messages);

  const stop = new AbortController();
  const { signal } = stop;
  setMaxListeners(0, signal);
  const received = [0, 0];
  const failures: unknown[] = [];
  const follow = async (group: string): Promise<void> => {
    for await (const { sequence } of cluster.reader().read({ topic: 'chats', group, signal })) {
      received[sequence - 1] = (received[sequence - 1] ?? 0) + 1;
    }
  };
  const reads = groups.map((group) => follow(group).catch((error) => signal.aborted || failures.push(error)));
  const waitFor = (counts: readonly number[]) =>
    expect.poll(() => failures[0] ?? received, { timeout: 90_000 }).toEqual(counts);
  await producer.send('chats', { group: 'other', value: 'while the readers open' });
  await waitFor([readers, 0]);
  await producer.send('chats', messages);
  await waitFor([readers, readers]);
  stop.abort();
  await Promise.all(reads);
  expect(await producer.send('chats', { group: 'other', value: 'after' })).toMatchObject({ sequence: 2 });
  await producer.close();
}
