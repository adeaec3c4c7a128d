/**
 * A worker as an application would write it: SIGTERM ends it in order. It writes a line to its log
 * for each message that it has handled, and prints what disturbed it. SIGUSR2 makes it slow.
 *
 *   node worker-process.mjs '{"endpoints":[…],"topic":…,"subscription":…,"log":…}'
 */
import { openSync, writeSync } from 'node:fs';
import { Cluster } from '@seriatim/client';

const { endpoints, topic, subscription, name, log, concurrency, milliseconds, slowMilliseconds } = JSON.parse(
  process.argv[2] ?? '{}',
);
const file = openSync(log, 'a');
let pause = milliseconds;
process.on('SIGUSR2', () => {
  pause = slowMilliseconds;
});
const stopping = new AbortController();
process.once('SIGTERM', () => stopping.abort());

const cluster = new Cluster({ endpoints });
const consumer = cluster.consumer({ topic, subscription, name });
consumer.events.on('detached', () => stopping.signal.aborted || console.log('a partition was detached'));
consumer.events.on('leaseLost', ({ code }) => console.log(`a lease was lost: ${code}`));
await consumer.run(
  async ({ value, attempt }) => {
    const begun = Date.now();
    await new Promise((resolve) => setTimeout(resolve, pause));
    writeSync(file, `${JSON.stringify({ id: Number(value), attempt, begun, ended: Date.now() })}\n`);
  },
  { concurrency, signal: stopping.signal },
);
cluster.close();
