import { setTimeout as sleep } from 'node:timers/promises';
import { AckPolicy, type ClusterInfo, jetstream, jetstreamManager, StorageType } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { until } from '../../../scripts/lib/node-process.mjs';
import type { CreateTopic, Message } from './topic.ts';

const WAIT_MILLISECONDS_MAX = 30_000;
/** A new cluster drops requests until it has a leader, so a request must give up early. */
const ADMIN_MILLISECONDS_MAX = 3_000;
const PULLED_MESSAGES_MAX = 2_000;
const UNACKNOWLEDGED_MESSAGES_MAX = 20_000;

/**
 * Makes streams with three replicas, in which each group is a subject. The client talks directly to
 * the leader of the stream or of the consumer, which saves a hop.
 */
export async function natsTopics(endpoints: readonly string[]): Promise<CreateTopic> {
  const connections = await Promise.all(
    endpoints.map((servers) => connect({ servers, ignoreClusterUpdates: true })),
  );
  const connectionTo = (server: string | undefined) => {
    const connection = connections.find(({ info }) => info?.server_name === server);
    if (connection === undefined) throw new Error(`NATS has no server "${server}"`);
    return connection;
  };
  const leaderOf = (cluster: ClusterInfo | undefined) => connections.indexOf(connectionTo(cluster?.leader));
  const clientAt = (cluster: ClusterInfo | undefined) =>
    jetstream(connectionTo(cluster?.leader), { timeout: WAIT_MILLISECONDS_MAX });
  const { streams, consumers } = await jetstreamManager(await connect({ servers: [...endpoints] }), {
    checkAPI: false,
    timeout: ADMIN_MILLISECONDS_MAX,
  });

  return async (name) => {
    const stream = { name, subjects: [`${name}.*`], num_replicas: 3, storage: StorageType.File };
    await until(`a leader for the stream ${name}`, WAIT_MILLISECONDS_MAX, async () =>
      Boolean((await streams.add(stream)).cluster?.leader),
    );
    const { cluster } = await streams.info(name);
    const client = clientAt(cluster);
    const send = ({ group, value }: Message) => client.publish(`${name}.${group}`, value);
    let subscribed = 0;
    return {
      leader: leaderOf(cluster),
      send,
      sendMany: (messages) => Promise.all(messages.map(send)),
      async subscribe() {
        if (subscribed > 0) await consumers.delete(name, `worker-${subscribed}`);
        const added = await consumers.add(name, {
          durable_name: `worker-${++subscribed}`,
          ack_policy: AckPolicy.Explicit,
          max_ack_pending: UNACKNOWLEDGED_MESSAGES_MAX,
        });
        return { subscription: added.name, leader: leaderOf(added.cluster) };
      },
      async consume(messages) {
        const info = await consumers.info(name, `worker-${subscribed}`);
        const consumer = clientAt(info.cluster).consumers.getConsumerFromInfo(info);
        let handled = 0;
        for await (const message of await consumer.consume({ max_messages: PULLED_MESSAGES_MAX })) {
          message.ack();
          if (++handled === messages) break;
        }
        while ((await consumer.info()).num_ack_pending > 0) await sleep(5);
      },
      leaders: async () => 1,
      async delete() {
        await streams.delete(name);
      },
    };
  };
}
