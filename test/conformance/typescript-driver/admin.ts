import type { Cluster } from 'seriatim';
import type { AdminQuestion } from '../driver-protocol.ts';
import { listOf } from '../list-of.ts';
import type { Findings } from '../serve-driver.ts';
import { COUNT } from './values.ts';

export async function administer(cluster: Cluster, command: AdminQuestion): Promise<Findings> {
  const { topics, subscriptions, groups } = cluster.admin;
  if (command.op === 'listTopics') return { names: (await topics.list()).map(({ name }) => name) };
  const { topic } = command;
  switch (command.op) {
    case 'createTopic':
      await topics.create({
        name: topic,
        partitions: command.partitions,
        retention: command.retentionMs === undefined ? undefined : `${command.retentionMs}ms`,
      });
      return {};
    case 'describeTopic':
      return { count: (await topics.get(topic)).partitions.length };
    case 'deleteTopic':
      await topics.delete(topic);
      return {};
    case 'createSubscription':
      await subscriptions.create({ topic, name: command.subscription, retryFor: command.retryFor });
      return {};
    case 'alterSubscription':
      await subscriptions.alter(topic, command.subscription, { retryFor: command.retryFor });
      return {};
    case 'describeSubscription': {
      const { retryForMilliseconds = 0 } = (await subscriptions.get(topic, command.subscription))
        .subscription;
      return {
        retryFor: retryForMilliseconds === Number.MAX_SAFE_INTEGER ? 'forever' : retryForMilliseconds,
      };
    }
    case 'listSubscriptions':
      return { names: (await subscriptions.list(topic)).map(({ name }) => name) };
    case 'deleteSubscription':
      await subscriptions.delete(topic, command.subscription);
      return {};
    case 'listParked': {
      const parked = await listOf(groups.listParked(topic, command.subscription));
      return { names: parked.map(({ group }) => group) };
    }
    case 'listWaiting': {
      const waiting = await listOf(groups.listWaiting(topic, command.subscription));
      return { names: waiting.map(({ group }) => group) };
    }
    case 'explain': {
      const { state, why } = await groups.get(topic, command.subscription, command.group);
      return { state, why };
    }
    case 'resolve':
      await groups.resolve(topic, command.subscription, command.group, { type: command.resolution });
      return {};
    case 'rewind':
      return { count: await groups.rewind(topic, command.subscription, command.group, command.sequence) };
    case 'cancel': {
      const { subscription, group, upTo } = command;
      return { count: (await subscriptions.cancel(topic, subscription, group, { upTo })).cancelled };
    }
    case 'deleteGroup':
      await groups.delete(topic, command.group);
      return {};
    case 'state': {
      const { subscription, group, json } = command;
      if (!json) return { state: (await subscriptions.state(topic, subscription, group))?.toString() };
      return {
        state: JSON.stringify(
          await cluster.topic(topic, { schema: COUNT }).state(subscription, group, COUNT),
        ),
      };
    }
    case 'listStates': {
      const states = await listOf(
        subscriptions.listStates(topic, command.subscription, { prefix: command.prefix }),
      );
      return {
        states: states.map(({ group, state }) => ({ group, state: state.toString() })),
      };
    }
  }
}
