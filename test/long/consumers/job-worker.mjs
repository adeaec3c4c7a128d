/** A worker for long jobs, with default settings. It prints when a job starts and when it ends. */
import { setTimeout as pause } from 'node:timers/promises';
import { Cluster } from '@seriatim/client';

const cluster = new Cluster({ endpoints: process.env['ENDPOINTS']?.split(',') ?? [] });
const consumer = cluster.consumer({ topic: 'exports', subscription: 'render' });
process.once('SIGTERM', () => {
  void consumer.close();
  console.error('closing');
});
await consumer.run(async ({ group, value, attempt, signal }) => {
  console.log(JSON.stringify({ what: 'start', group, attempt, at: Date.now() }));
  await pause(Number(value), undefined, { signal });
  console.log(JSON.stringify({ what: 'end', group, attempt, at: Date.now() }));
});
await cluster.close();
