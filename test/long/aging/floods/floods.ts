/** The floods. Each uses the longest names and ids, and topics with default settings. */

import { randomBytes } from 'node:crypto';
import type { OrderedMessage, OrderedProducer, ReadOptions, Step } from '@seriatim/client';
import { deliveriesOf } from '@seriatim/client/internal';
import { withoutConnectionLines } from '../without-connection-lines.ts';
import type { FloodClient } from './flood-client.ts';

/** Adds some load. `round` is unique, and `lane` is unique among the rounds that run now. */
export type Round = (round: number, lane: number) => Promise<void>;

export interface Flood {
  /** Rounds that run at the same time. */
  readonly lanes: number;
  /** After so many accepted items, more would only fill the disk or the client. */
  readonly acceptedMax?: (limitBytes: number) => number;
  /** The client's topic exists. */
  readonly prepare: (client: FloodClient) => Promise<Round>;
}

const STEPS = 'steps';
const STATE = Buffer.alloc(16_000, 's');
const LARGE_REPLY = Buffer.alloc(64_000, 'r');
const LARGE_REPLY_EVERY = 16;
const LARGE_MESSAGE = randomBytes(1_000_000);
const BACKLOG_GROUPS = 1_000;
/** Below the limit of a topic, so that the flood goes on until memory is short. */
const SUBSCRIPTIONS_PER_TOPIC = 240;
/** The client holds about 16 MiB for each reader of a whole topic. */
const STALLED_READERS_MAX = 64;
/** A client has 65,536 streams to a node. */
const READERS_MAX = 60_000;
/** The SDK retries a refused read or creation, and reports the refusal only after this time. */
const IMPATIENT = { timeout: '4s' };

const times = <T>(length: number, make: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at));
const longName = (start: string | number, bytes = 256): string => `${start}-`.padEnd(bytes, 'x');
/** A node that has taken twice its memory does not keep these bytes in memory. */
const twiceTheLimit = (itemBytes: number) => (limitBytes: number) => (2 * limitBytes) / itemBytes;

export const FLOODS: Readonly<Record<string, Flood>> = {
  'large-timers': timerFlood(7, 16_000),
  'small-timers': timerFlood(250, 1),
  // These are too few in each group to go to the scratch file.
  'lone-timers': timerFlood(1, 256, 2_000),
  ids: {
    lanes: 4,
    async prepare(client) {
      const producer = client.producer();
      const groups = times(4, (lane) => times(2_000, (at) => longName(`${lane}-${at}`)));
      return (round, lane) => {
        const options = { id: longName(round) };
        return client.count(
          (groups[lane] ?? []).map((group) => producer.send(client.topic, { group, value: '' }, options)),
        );
      };
    },
  },
  replies: {
    lanes: 8,
    acceptedMax: twiceTheLimit(LARGE_REPLY.length / LARGE_REPLY_EVERY),
    async prepare(client) {
      let replies = 0;
      await runSteps(client, (step) => step.reply(++replies % LARGE_REPLY_EVERY === 0 ? LARGE_REPLY : 'r'));
      const producer = client.producer();
      return (round, lane) =>
        client.count(
          times(1_000, (at) =>
            producer.call(
              client.topic,
              STEPS,
              { group: longName(`${lane}-${at}`), value: '' },
              { id: longName(round) },
            ),
          ),
        );
    },
  },
  states: {
    lanes: 4,
    acceptedMax: twiceTheLimit(STATE.length),
    async prepare(client) {
      await runSteps(client, (step) => {
        step.set(STATE);
        step.reply('r');
      });
      const producer = client.producer();
      // The answer to a call shows that the state is stored.
      return (round) =>
        client.count(newGroups(round, 500).map((message) => producer.call(client.topic, STEPS, message)));
    },
  },
  groups: {
    lanes: 4,
    async prepare(client) {
      const producer = client.producer();
      return (round) => sendAll(client, producer, newGroups(round, 2_000));
    },
  },
  subscriptions: {
    lanes: 4,
    async prepare(client) {
      const { cluster } = client;
      const producer = client.producer();
      const topics = new Map([[0, storeBacklog(client, producer, client.topic)]]);
      await topics.get(0);
      return async (round) => {
        const at = Math.floor(client.accepted / SUBSCRIPTIONS_PER_TOPIC);
        const filling = topics.get(at) ?? storeBacklog(client, producer, `${client.topic}-${at}`);
        topics.set(at, filling);
        filling.catch(() => topics.delete(at));
        const [topic, name] = [await filling, longName(round, 128)];
        await cluster.admin.subscriptions.create({ topic, name }, IMPATIENT);
        client.accepted++;
        // Each second subscription gets a consumer that takes a little, and settles nothing.
        if (round % 2 === 0) return;
        const consumer = client.own(
          withoutConnectionLines(cluster.consumer({ topic, subscription: name, creditMessages: 8 })),
        );
        deliveriesOf(consumer).next().catch(client.noteError);
      };
    },
  },
  readers: {
    lanes: 4,
    acceptedMax: () => READERS_MAX,
    async prepare(client) {
      const producer = client.producer();
      const backlog = await storeBacklog(client, producer, `${client.topic}-backlog`);
      return async (round) => {
        const messages = newGroups(round, 100);
        await producer.send(client.topic, messages);
        const reads: ReadOptions[] = messages.map(({ group }) => ({ topic: client.topic, group, last: 1 }));
        if (round < STALLED_READERS_MAX) reads.push({ topic: backlog });
        await client.count(reads.map((options) => openReader(client, options)));
      };
    },
  },
  'large-messages': {
    lanes: 48,
    acceptedMax: twiceTheLimit(LARGE_MESSAGE.length),
    async prepare(client) {
      // One producer has only 8 MiB in flight.
      const producers: OrderedProducer[] = [];
      return (_, lane) => {
        producers[lane] ??= client.producer();
        return sendAll(
          client,
          producers[lane],
          times(8, (at) => ({ group: longName(`${lane}-${at}`), value: LARGE_MESSAGE })),
        );
      };
    },
  },
};

function timerFlood(perGroup: number, valueBytes: number, groups = 24): Flood {
  const timer = { after: '30d', value: Buffer.alloc(valueBytes, 't') };
  const timers = Object.fromEntries(times(perGroup, (at) => [longName(at, 128), timer]));
  return {
    lanes: 4,
    async prepare(client) {
      const producer = client.producer();
      return (round) =>
        sendAll(
          client,
          producer,
          newGroups(round, groups).map((message) => ({ ...message, timers })),
          perGroup,
        );
    },
  };
}

function newGroups(round: number, count: number): { group: string; value: string }[] {
  return times(count, (at) => ({ group: longName(`${round}-${at}`), value: '' }));
}

async function sendAll(
  client: FloodClient,
  producer: OrderedProducer,
  messages: readonly OrderedMessage[],
  itemsEach = 1,
): Promise<void> {
  const { stored, failures } = await producer.sendSettled(client.topic, messages);
  client.accepted += stored * itemsEach;
  for (const { error } of failures) client.noteError(error);
}

async function runSteps(client: FloodClient, handle: (step: Step) => void): Promise<void> {
  const { cluster, topic } = client;
  await cluster.admin.subscriptions.create({ topic, name: STEPS, steps: true });
  const consumer = client.own(
    withoutConnectionLines(cluster.consumer({ topic, subscription: STEPS, steps: true })),
  );
  consumer.run((_, step) => handle(step), { concurrency: 256 }).catch(client.noteError);
}

/** Stores 5 MB in each of the topic's 8 partitions, for nodes to read ahead. Returns the topic. */
async function storeBacklog(client: FloodClient, producer: OrderedProducer, topic: string): Promise<string> {
  await client.cluster.admin.topics.create({ name: topic }, IMPATIENT);
  const value = Buffer.alloc(2_000, 'b');
  const messages = newGroups(0, BACKLOG_GROUPS).map(({ group }) => ({ group, value }));
  for (let batch = 0; batch < 20; batch++) await producer.send(topic, messages);
  return topic;
}

/** Resolves at the first message. A group's reader then waits, and a topic's reader stalls. */
async function openReader(client: FloodClient, options: ReadOptions): Promise<void> {
  const { signal } = client.own(new AbortController());
  const batches = client.cluster.reader().readBatches({ ...options, ...IMPATIENT, signal });
  await batches.next();
  batches.next().catch(client.noteError);
}
