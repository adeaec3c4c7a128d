/** Takes the turns of the SDK of the clone that is its first argument; see turn.ts. */
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { randomValues } from '../../support/values.ts';
import { type Turn, turnOf } from './turn.ts';

const [clone = '', endpoints = ''] = process.argv.slice(2);
const sdk: typeof import('@seriatim/client') = await import(join(clone, 'packages/client/dist/index.js'));
const cluster = new sdk.Cluster({ endpoints: endpoints.split(',') });
const producer = new sdk.OrderedProducer({ cluster });
const caller = cluster.producer();
const actions = { consume, produce, 'produce-ids': produce, serve, call };
let ids = 0;

for await (const line of createInterface(process.stdin)) {
  const turn = turnOf(line);
  console.log(`${await actions[turn.action](turn)}`);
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

async function produce({
  action,
  topic,
  messages,
  seconds,
  concurrency,
  groups,
  bytes,
}: Turn): Promise<number> {
  const value = randomValues(bytes);
  const pending: Promise<unknown>[] = [];
  const end = performance.now() + seconds * 1000;
  let sent = 0;
  for (; sent < messages && performance.now() < end; sent++) {
    const slot = sent % concurrency;
    if (sent >= concurrency) await pending[slot];
    const options = action === 'produce-ids' ? { id: `id-${ids++}` } : undefined;
    pending[slot] = producer.send(topic, { group: `g${sent % groups}`, value: value() }, options);
  }
  await Promise.all(pending);
  return sent;
}

function serve({ topic, subscription }: Turn): number {
  void cluster.consumer({ topic, subscription, steps: true }).run((_message, step) => {
    const count = `${Number(step.state ?? 0) + 1}`;
    step.set(count);
    step.reply(count);
  });
  return 0;
}

async function call({ topic, subscription, messages, seconds, concurrency }: Turn): Promise<number> {
  const end = performance.now() + seconds * 1000;
  let calls = 0;
  const callInTurn = async (): Promise<void> => {
    while (calls < messages && performance.now() < end) {
      calls++;
      await caller.call(topic, subscription, { group: 'g0', value: '1' });
    }
  };
  await Promise.all(Array.from({ length: concurrency }, callInTurn));
  return calls;
}
