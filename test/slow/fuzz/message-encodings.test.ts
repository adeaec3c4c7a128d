/** Whatever a node accepts, every reader can read. Any other message fails only its own group. */

import { Buffer, isUtf8 } from 'node:buffer';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { openRoom } from '@seriatim/broker/internal';
import { type ConsumedMessage, Reader } from '@seriatim/client';
import * as protocol from '@seriatim/protocol';
import { startSqsEndpoint } from '@seriatim/sqs';
import fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { lineOf } from '../../../packages/cli/src/output/message-line.ts';
import { TestBroker } from '../../../packages/testing/src/index.ts';
import {
  NAMES,
  type WorkScene,
  withWorkScene,
} from '../../../packages/testkit/test/slow/work/simulated-worker.ts';
import { sqsClient, TestQueue } from '../../support/sqs-client.ts';
import { base64, type Content, delimited, type Encoding, encodings } from './message-encodings.ts';

const SAMPLE = fc.sample(encodings, 160);
const ACCEPTED = SAMPLE.filter(({ isStrict }) => isStrict);
const GROUPED = ACCEPTED.filter(({ content }) => content.group !== '');
const { topic } = NAMES;

type Read = Pick<ConsumedMessage, 'group' | 'key' | 'value' | 'producerTimestamp' | 'headers'>;
type Sendable = Pick<Encoding, 'bytes'> & { readonly content: Pick<Content, 'group'> };

const contentOf = ({ group, key, value, producerTimestamp, headers }: Read): Content => ({
  group,
  key: base64(key),
  value: base64(value),
  producerTimestamp,
  headers: headers.map((header) => ({ name: header.name, value: base64(header.value) })),
});
const contents = (list: readonly Encoding[]): Content[] => list.map(({ content }) => content);
const decoded = (bytes: Buffer): Content => contentOf(protocol.decodeMessage(bytes, 0, bytes.length));
const sorted = (list: readonly unknown[]): string[] => list.map((one) => JSON.stringify(one)).sort();
const requestOf = (name: string, messages: readonly Sendable[]): Buffer =>
  Buffer.concat([delimited(1, name), ...messages.map(({ bytes }) => delimited(15, bytes))]);
const messagesIn = ({ bytes, messageStarts, messageEnds }: protocol.StoredMessages): Buffer[] =>
  messageStarts.map((start, row) => bytes.subarray(start, messageEnds[row]));

/** Sends one request for the messages with a group, and one for the others. */
async function store({ node, leader, until }: WorkScene, messages: readonly Sendable[]): Promise<void> {
  await until(() => leader() !== 0);
  const { api, caller, process } = node(leader());
  for (const call of ['OrderedProduce', 'Produce'] as const) {
    const own = messages.filter(({ content }) => (content.group === '') === (call === 'Produce'));
    if (own.length > 0) await api.produce(call, caller, requestOf(topic, own), process.clock.now() + 10_000);
  }
}

async function storeIn(broker: TestBroker, name: string, messages: readonly Sendable[]): Promise<void> {
  const connection = broker.clientOptions.transport?.connect('test-broker');
  for (const one of messages) {
    const call = one.content.group === '' ? 'produce' : 'orderedProduce';
    await connection?.[call](requestOf(name, [one]), 10_000);
  }
}

async function parkedGroups({ node, leader }: WorkScene): Promise<protocol.ParkedGroup[]> {
  const { api, caller } = node(leader());
  const request = { topic, name: NAMES.subscription, cause: '', prefix: '', after: '', limit: 0 };
  const { signal } = new AbortController();
  const groups: protocol.ParkedGroup[] = [];
  for await (const response of api.stream('ListParkedGroups', caller, request, signal, openRoom(65_536)))
    groups.push(...(response as protocol.ListParkedGroupsResponse).groups);
  return groups;
}

/** Each way to consume. It gives the messages to `take`, and acknowledges them. */
const CONSUMERS: Record<string, (scene: WorkScene, take: (message: Read) => void) => void> = {
  run: ({ cluster }, take) => void cluster.consumer(NAMES).run(take),
  tasks: ({ cluster }, take) =>
    void cluster.consumer(NAMES).run((task) => task.forEach(take), { messagesPerTask: 8 }),
  steps: ({ cluster }, take) =>
    void cluster
      .consumer({ ...NAMES, steps: true })
      .run((task) => task.forEach(take), { messagesPerTask: 8 }),
  loop: async ({ cluster }, take) => {
    for await (const message of cluster.consumer(NAMES)) {
      take(message);
      message.ack();
    }
  },
  batches: ({ cluster }, take) =>
    void cluster.consumer(NAMES).run((batch) => batch.forEach(take), { batch: 100 }),
  Work: (scene, take) => {
    const worker = scene.worker(scene.follower(), { concurrency: 8, messagesPerTask: 8 });
    worker.onTask = (task) => {
      for (const bytes of messagesIn(task))
        take({ ...protocol.decodeMessage(bytes, 0, bytes.length), group: task.group });
      worker.answer(task);
    };
  },
};

it('the decoder reads every valid encoding, and a node accepts exactly the strict ones', () => {
  const walker = new protocol.MessageWalker();
  fc.assert(
    fc.property(encodings, (encoding) => {
      expect(decoded(encoding.bytes)).toEqual(encoding.content);
      const request = requestOf(topic, [encoding]);
      const walk = () =>
        encoding.content.group === '' ? walker.produce(request) : walker.orderedProduce(request);
      if (encoding.isStrict) expect(walk().count).toBe(1);
      else expect(walk).toThrow(protocol.WalkError);
    }),
    { numRuns: 400 },
  );
});

describe('each accepted message', () => {
  it.each(Object.entries(CONSUMERS))('reaches a consumer: %s', (name, consume) =>
    withWorkScene({ steps: name === 'steps' }, async (scene) => {
      await store(scene, ACCEPTED);
      const seen: Content[] = [];
      consume(scene, (message) => void seen.push(contentOf(message)));
      await scene.until(() => seen.length >= ACCEPTED.length);
      expect(sorted(seen)).toEqual(sorted(contents(ACCEPTED)));
    }),
  );

  it('reaches a reader, the command line and the console', async () => {
    const broker = await TestBroker.start();
    onTestFinished(() => broker.close());
    await broker.cluster.admin.topics.create({ name: topic, partitions: 1, compress: 1 });
    await storeIn(broker, topic, ACCEPTED);
    const seen: Content[] = [];
    for await (const message of new Reader({ cluster: broker.cluster }).read({ topic, untilEnd: true })) {
      seen.push(contentOf(message));
      expect(JSON.parse(lineOf(message)).group).toBe(message.group);
    }
    expect(sorted(seen)).toEqual(sorted(contents(ACCEPTED)));
    const response = Buffer.concat(ACCEPTED.map(({ bytes }) => delimited(15, bytes)));
    expect(JSON.parse(protocol.responseToJson('Fetch', response)).messages).toEqual(
      contents(ACCEPTED).map(({ group, producerTimestamp, ...rest }) => ({
        ...rest,
        messageGroup: group,
        producerTimestampMs: producerTimestamp,
      })),
    );
  });

  it('reaches a worker with its group', () =>
    withWorkScene({}, async (scene) => {
      await store(scene, ACCEPTED);
      const worker = scene.worker(1, { concurrency: 8, messagesPerTask: 8 }).finishAll();
      await scene.until(() => worker.seen.length >= ACCEPTED.length);
      const groups = worker.tasks.flatMap(messagesIn).map((bytes) => decoded(bytes).group);
      expect(sorted(groups)).toEqual(sorted(contents(ACCEPTED).map(({ group }) => group)));
    }));

  it('can become a dead letter', () =>
    withWorkScene({}, async (scene) => {
      const { cluster } = scene;
      await cluster.admin.topics.create({ name: 'dead', partitions: 1, compress: 1 });
      await cluster.admin.subscriptions.create({ topic: 'dead', name: 'reads' });
      await cluster.admin.subscriptions.create({
        topic,
        name: 'skips',
        poisonPolicy: 'skip',
        deadLetterTopic: 'dead',
      });
      await store(scene, ACCEPTED);
      void cluster.consumer({ topic, subscription: 'skips' }).run((message) => void message.reject());
      const seen: Content[] = [];
      void cluster.consumer({ topic: 'dead', subscription: 'reads' }).run((letter) => {
        const group = letter.group.replace('seriatim-ungrouped-0', '');
        seen.push({ ...contentOf(letter), group, headers: contentOf(letter).headers.slice(0, -8) });
      });
      await scene.until(() => seen.length >= ACCEPTED.length);
      expect(sorted(seen)).toEqual(sorted(contents(ACCEPTED)));
    }));

  it("can be a worker's emit or timer, and keeps its exact time stamp", () =>
    withWorkScene({ steps: true, emitsTo: [topic] }, async (scene) => {
      await scene.send(['start'], () => 'start');
      const mark = delimited(5, delimited(1, protocol.STEP_HEADER));
      const emits = GROUPED.map(({ bytes }, index) => ({
        topic,
        message: index % 2 === 0 ? bytes : Buffer.concat([bytes, mark]),
      }));
      const timed = ACCEPTED.filter(({ bytes }) => bytes.length < 1_900).slice(0, 32);
      const timers = timed.map(({ bytes }, index) => ({
        name: `${index}`,
        afterMs: 100,
        message: protocol.splitMessage(bytes, protocol.MESSAGE_GROUP_TAG).rest,
      }));
      const worker = scene.worker(1, { concurrency: 8 });
      worker.onTask = ({ id }) => {
        const effects = id === 1 ? { emits, timers } : undefined;
        worker.send({ results: [{ task: id, outcome: protocol.TASK_OUTCOME_DONE, effects }] });
      };
      await scene.until(() => worker.status !== null || worker.seen.length > emits.length + timers.length);
      expect(worker.message).toBe('');
      const seen = worker.tasks.slice(1).flatMap(messagesIn);
      const stampOf = (bytes: Buffer) => protocol.splitMessage(bytes, protocol.MESSAGE_TIMESTAMP_TAG).field;
      expect(sorted(seen.map((bytes) => [decoded(bytes).value, stampOf(bytes)]))).toEqual(
        sorted([...GROUPED, ...timed].map(({ content, timestampField }) => [content.value, timestampField])),
      );
    }));

  it('reaches a client of SQS, if its value is text', async () => {
    const texts = ACCEPTED.filter(({ content }) => isUtf8(Buffer.from(content.value, 'base64')));
    expect(texts).not.toEqual([]);
    const received = await receivedBySqs(texts, texts.length);
    const bodyOf = (value: string): string => Buffer.from(value, 'base64').toString();
    expect(sorted(received)).toEqual(
      sorted(contents(texts).map(({ group, value }) => [group, bodyOf(value)])),
    );
  });
});

describe("a message that can't be decoded", () => {
  const message = (group: string, value: string, header = 'fine'): Sendable => ({
    bytes: Buffer.concat([delimited(2, value), delimited(5, delimited(1, header)), delimited(3, group)]),
    content: { group },
  });
  const MESSAGES = [
    ...['first', 'a', 'b', 'c'].map((value) => message('text', value, value === 'b' ? 'TEXT' : 'fine')),
    message('length', 'LENGTH'),
    message('length', 'behind'),
    message('healthy', 'one'),
    message('healthy', 'two'),
  ];
  const READABLE = ['a', 'first', 'one', 'two'];

  /** Plays a node with a laxer check: it spoils two messages after the walker has seen them. */
  function spoil(): void {
    const { prototype } = protocol.MessageWalker;
    const walk = prototype.orderedProduce;
    const spy = vi.spyOn(prototype, 'orderedProduce');
    onTestFinished(() => spy.mockRestore());
    spy.mockImplementation(function (this: protocol.MessageWalker, bytes) {
      const walked = walk.call(this, bytes);
      if (bytes.includes('TEXT')) bytes[bytes.indexOf('TEXT')] = 0xff;
      if (bytes.includes('LENGTH')) bytes[bytes.indexOf('LENGTH') - 1] = 0x7f;
      return walked;
    });
  }

  it.each(Object.entries(CONSUMERS))('fails only its own group: %s', (name, consume) => {
    spoil();
    return withWorkScene({ steps: name === 'steps', retryFor: '1h' }, async (scene) => {
      await store(scene, MESSAGES);
      const seen: string[] = [];
      consume(scene, ({ value }) => void seen.push(`${value}`));
      await scene.sleep(5_000);
      const parked = (await parkedGroups(scene)).map(({ group, headSequence, reason }) => [
        group,
        headSequence,
        reason.includes("can't be decoded"),
      ]);
      expect(seen.sort()).toEqual(READABLE);
      expect(parked.sort()).toEqual([
        ['length', 1, true],
        ['text', 3, true],
      ]);
    });
  });

  // The wrong length hides the group of its message, so that event has an empty group.
  it.each([
    ['acknowledged', [' 1', 'text 3']],
    ['rejected', [' 1']],
  ])('is reported only when it fails, after an earlier message is %s', (earlier, expected) => {
    spoil();
    return withWorkScene({ maxDeliveries: 2 }, async (scene) => {
      await store(scene, MESSAGES);
      const consumer = scene.cluster.consumer(NAMES);
      const failed: string[] = [];
      consumer.events.on('failed', ({ group, sequence }) => void failed.push(`${group} ${sequence}`));
      void consumer.run((message) => {
        if (earlier === 'rejected' && message.group === 'text') message.reject();
      });
      await scene.sleep(5_000);
      expect(failed.sort()).toEqual(expected);
    });
  });

  it('fails only its own group: SQS', async () => {
    spoil();
    const received = await receivedBySqs(MESSAGES, READABLE.length);
    expect(received.map(([, body]) => body).sort()).toEqual(READABLE);
  });
});

/** Stores messages in a queue of the test broker. Gives the group and the body of `count`. */
async function receivedBySqs(messages: readonly Sendable[], count: number): Promise<string[][]> {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const endpoint = await startSqsEndpoint({ cluster: broker.cluster, port: 0 });
  const sqs = sqsClient(endpoint.url, { maxAttempts: 1 });
  const received: string[][] = [];
  const receive = async (): Promise<void> => {
    const queue = await TestQueue.create(sqs, { VisibilityTimeout: '43200' });
    await storeIn(broker, queue.name, messages);
    while (received.length < count) {
      const batch = await queue.receive();
      for (const { Attributes, Body = '' } of batch) received.push([Attributes?.MessageGroupId ?? '', Body]);
      const Entries = batch.map(({ ReceiptHandle }, index) => ({ Id: `${index}`, ReceiptHandle }));
      if (Entries.length > 0) await sqs.deleteMessageBatch({ QueueUrl: queue.QueueUrl, Entries });
    }
  };
  let isOver = false;
  const work = receive().finally(async () => {
    sqs.destroy();
    await endpoint.close({ drainMilliseconds: 0 });
    isOver = true;
  });
  // The endpoint waits on the broker's clock, which moves only when it is told to.
  const passTime = async (): Promise<void> => {
    for (; !isOver; await nextTurn()) await broker.advance(5);
  };
  await Promise.all([work, passTime()]);
  return received;
}
