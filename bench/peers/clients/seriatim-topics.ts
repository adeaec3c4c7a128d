import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { ClientLibrary } from '../../../packages/cli/src/bench/bench-consume.ts';
import type { CreateTopic } from './topic.ts';

const HANDLERS = 256;

export const libraryOf = (clone: string): Promise<ClientLibrary> =>
  import(pathToFileURL(join(clone, 'packages/client/dist/index.js')).href);

/** The topic setting that turns compression on, if the build in `clone` has it. */
export async function compressionOf(clone: string): Promise<{ readonly compress?: number }> {
  const protocol = await import(pathToFileURL(join(clone, 'packages/protocol/dist/index.js')).href);
  return protocol.TOPIC_SETTINGS?.compress === undefined ? {} : { compress: 1 };
}

/** Makes topics with the client library of `clone`. They have default settings, but compress JSON. */
export async function seriatimTopics(endpoints: readonly string[], clone: string): Promise<CreateTopic> {
  const library = await libraryOf(clone);
  const cluster = new library.Cluster({ endpoints });
  const { admin } = cluster;

  return async (topic, partitions, isJson) => {
    await admin.topics.create({ name: topic, partitions, ...(isJson && (await compressionOf(clone))) });
    const producer = new library.OrderedProducer({ cluster });
    let subscribed = 0;
    return {
      send: (message) => producer.send(topic, message),
      async sendMany(messages) {
        const [failure] = (await producer.sendSettled(topic, messages)).failures;
        if (failure !== undefined) throw failure.error;
      },
      async subscribe() {
        if (subscribed > 0) await admin.subscriptions.delete(topic, `worker-${subscribed}`);
        await admin.subscriptions.create({ topic, name: `worker-${++subscribed}` });
        return { subscription: `worker-${subscribed}` };
      },
      async consume(messages) {
        const consumer = cluster.consumer({ topic, subscription: `worker-${subscribed}` });
        let handled = 0;
        const handler = (): void => {
          if (++handled === messages) setImmediate(() => void consumer.close());
        };
        await consumer.run(handler, { concurrency: HANDLERS });
        await consumer.close();
        if (handled !== messages) throw new Error(`the consumer handled ${handled} of ${messages} messages`);
      },
      async leaders() {
        const description = await admin.topics.get(topic);
        return new Set(description.partitions.map(({ leader }) => leader).filter((id) => id !== 0)).size;
      },
      async delete() {
        await producer.close();
        await admin.topics.delete(topic);
      },
    };
  };
}
