/** Takes the turns of the TypeScript SDK; see turn.ts. */
import { createInterface } from 'node:readline';
import { Cluster, OrderedProducer } from '@seriatim/client';
import { type Turn, turnOf } from './turn.ts';

const cluster = new Cluster({ endpoints: process.argv[2]?.split(',') ?? [] });
const producer = new OrderedProducer({ cluster });

for await (const line of createInterface(process.stdin)) {
  const turn = turnOf(line);
  console.log(`${await (turn.action === 'consume' ? consume(turn) : produce(turn))}`);
}
process.exit();

async function consume({ topic, subscription, messages, seconds, concurrency }: Turn): Promise<number> {
  const consumer = cluster.consumer({ topic, subscription });
  const stop = (): void => void consumer.close();
  const timer = setTimeout(stop, seconds * 1000);
  let handled = 0;
  const handler = (): void => {
    if (++handled === messages) setImmediate(stop);
  };
  await consumer.run(handler, { concurrency });
  await consumer.close();
  clearTimeout(timer);
  return handled;
}

async function produce({ topic, messages, seconds, concurrency, groups, bytes }: Turn): Promise<number> {
  const value = Buffer.alloc(bytes);
  const pending: Promise<unknown>[] = [];
  const end = performance.now() + seconds * 1000;
  let sent = 0;
  for (; sent < messages && performance.now() < end; sent++) {
    const slot = sent % concurrency;
    if (sent >= concurrency) await pending[slot];
    pending[slot] = producer.send(topic, { group: `g${sent % groups}`, value });
  }
  await Promise.all(pending);
  return sent;
}
