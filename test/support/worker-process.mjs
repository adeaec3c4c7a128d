/**
 * A worker as an application would write it: SIGTERM ends it in order. It writes a line to its log
 * for each message that it has handled, and prints what happens to it. SIGUSR2 makes it slow.
 *
 *   node worker-process.mjs '{"endpoints":[…],"topic":…,"subscription":…,"log":…}'
 */
import { openSync, writeSync } from 'node:fs';
import { Cluster } from '@seriatim/client';

const LOOK_MILLISECONDS = 250;

const { endpoints, topic, subscription, name, log, concurrency, milliseconds, slowMilliseconds } = JSON.parse(
  process.argv[2] ?? '{}',
);
const file = openSync(log, 'a');
let pause = milliseconds;
process.on('SIGUSR2', () => {
  pause = slowMilliseconds;
});
const stopping = new AbortController();
const tell = (what) => console.log(`${new Date().toISOString()} ${name}: ${what}`);
process.once('SIGTERM', () => {
  tell('stops');
  stopping.abort();
});
let lookedAt = performance.now();
setInterval(() => {
  const late = Math.round(performance.now() - lookedAt - LOOK_MILLISECONDS);
  if (late > LOOK_MILLISECONDS) tell(`stood still for ${late} ms`);
  lookedAt = performance.now();
}, LOOK_MILLISECONDS).unref();

const cluster = new Cluster({ endpoints });
const consumer = cluster.consumer({ topic, subscription, name });
for (const event of ['attached', 'detached'])
  consumer.events.on(event, ({ partition, address }) => tell(`${event} ${partition} at ${address}`));
consumer.events.on('leaseLost', ({ partition, group, code }) =>
  tell(`lost ${group} in ${partition}: ${code}`),
);
await consumer.run(
  async ({ value, attempt }) => {
    const begun = Date.now();
    await new Promise((resolve) => setTimeout(resolve, pause));
    writeSync(file, `${JSON.stringify({ id: Number(value), attempt, begun, ended: Date.now() })}\n`);
  },
  { concurrency, signal: stopping.signal },
);
cluster.close();
