/**
 * A program that uses the SDK of another build. Arguments: that build's directory, the endpoints
 * with commas, and one of these:
 *
 * - `send VALUE`: sends the value with the time stamp -1 to one group, and without one to another.
 * - `consume COUNT`: prints so many messages as JSON.
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const TOPIC = 'stamps';

const [build = '', endpoints = '', action, argument = ''] = process.argv.slice(2);
const { Cluster } = await import(pathToFileURL(join(build, 'packages/client/dist/index.js')).href);
const cluster = new Cluster({ endpoints: endpoints.split(',') });

if (action === 'send') {
  const producer = cluster.producer();
  await producer.send(TOPIC, { group: 'odd', value: argument, producerTimestamp: -1 });
  await producer.send(TOPIC, { group: 'healthy', value: argument });
  await producer.close();
} else {
  const consumer = cluster.consumer({ topic: TOPIC, subscription: 'released' });
  const seen = new Map();
  for await (const message of consumer) {
    seen.set(`${message.group} ${message.value}`, message.producerTimestamp);
    message.ack();
    if (seen.size === Number(argument)) break;
  }
  await consumer.close();
  console.log(JSON.stringify(Object.fromEntries(seen)));
}
cluster.close();
