import { POISON_POLICY_SKIP, SUBSCRIPTION_START_LATEST } from '@seriatim/protocol';
import { expect, it, vi } from 'vitest';
import type { TopicId } from '../../../../src/contracts/cluster.ts';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { batch } from '../../batches.ts';
import { MovingTopic } from '../moves/moving-topic.ts';
import type { FakeConsumer } from './fake-consumer.ts';

/** Each group has message 1 in the partition `from` and message 2 in partition 0. */
async function moved(topic: MovingTopic, from: number, groups: readonly string[]): Promise<void> {
  const epoch = 100 + from;
  for (const [partition, routeEpoch, value] of [
    [from, epoch, ':1'],
    [0, epoch + 100, ':2'],
  ] as const) {
    const { clock, partition: opened } = topic.at(partition);
    const runs = groups.map((group) => ({ group, routeEpoch, values: [value] }));
    const stored = opened.append(batch(runs), clock.time + 1_000);
    await topic.turn();
    await stored;
    if (partition === 0) return;
    const sealed = await topic.seal(from, groups, epoch);
    const installed = topic.moves(0).install(epoch + 100, sealed, topic.at(0).clock.time + 1_000);
    await topic.turn();
    await installed;
  }
}

function settleOne(consumer: FakeConsumer, content: string): void {
  const message = consumer.open.find((one) => one.content === content);
  if (message === undefined) throw new Error(`${content} was not delivered`);
  consumer.ack(message);
}

async function wait(topic: MovingTopic): Promise<void> {
  for (let round = 0; round < 20; round++) await topic.pass(100);
}

it('lets a group pass behind a thousand others that wait for the same partition', async () => {
  const topic = await MovingTopic.create(2);
  await moved(topic, 1, [...Array.from({ length: 1_000 }, (_, at) => `blocked${at}`), 'free']);
  const consumers = [await topic.attach(0, 'next', 2_000), await topic.attach(1, 'old', 2_000)] as const;
  await wait(topic);
  settleOne(consumers[1], 'free:1');
  await wait(topic);
  expect(consumers[0].contents()).toEqual(['free:2']);
});

it('lets a group pass while another partition does not answer', async () => {
  const topic = await MovingTopic.create(3);
  await moved(topic, 1, ['a']);
  await moved(topic, 2, ['b']);
  const moves = topic.moves.bind(topic);
  const silent = { ...moves(2), remainders: () => new Promise<never>(() => {}) };
  vi.spyOn(topic, 'moves').mockImplementation((partition) => (partition === 2 ? silent : moves(partition)));
  const consumers = [await topic.attach(0, 'next'), await topic.attach(1, 'old')] as const;
  await wait(topic);
  settleOne(consumers[1], 'a:1');
  await wait(topic);
  expect(consumers[0].contents()).toEqual(['a:2']);
});

it('does not go back in the old partition once the new one may deliver', async () => {
  const topic = await MovingTopic.create(2);
  await moved(topic, 1, ['a']);
  const consumers = [await topic.attach(0, 'next'), await topic.attach(1, 'old')] as const;
  settleOne(consumers[1], 'a:1');
  await wait(topic);
  expect(consumers[0].contents()).toEqual(['a:2']);
  const { clock, partition } = topic.at(1);
  const rewind = { type: 'rewind', sequence: 1, who: 'me', why: '' } as const;
  const act = partition.administration.act(1 as SubscriptionId, 'a', rewind, clock.time + 1_000);
  const refused = expect(act).rejects.toMatchObject({ code: 'STALE_ROUTE' });
  await wait(topic);
  await refused;
  expect(consumers[1].contents()).toEqual(['a:1']);
});

it('lets a group pass that had a dead letter before a reset to the end', async () => {
  const topic = await MovingTopic.create(2);
  for (const { definitions } of topic.partitions) {
    definitions.change(1, {
      maxDeliveries: 1,
      poisonPolicy: POISON_POLICY_SKIP,
      deadLetterTopic: 5 as TopicId,
    });
  }
  await moved(topic, 1, ['a']);
  const consumers = [await topic.attach(0, 'next'), await topic.attach(1, 'old')] as const;
  for (const message of consumers[1].open) consumers[1].nack(message);
  await wait(topic);
  expect(topic.at(1).letters).toHaveLength(1);
  await topic.begin(2, { kind: SUBSCRIPTION_START_LATEST });
  topic.routes.set('a', { partition: 0, epoch: 201 });
  await topic.send('a', [':3']);
  await wait(topic);
  expect(consumers[0].contents()).toEqual(['a:2', 'a:3']);
});

it('lets a group pass as soon after a hundred moves as after one', async () => {
  const topic = await MovingTopic.create(2);
  const consumers = [await topic.attach(0, 'zero'), await topic.attach(1, 'one')] as const;
  for (let move = 0; move < 100; move++) {
    await topic.send('a', [`:${move}`]);
    await topic.move('a', move % 2);
  }
  const { partition } = topic.route('a');
  while (consumers[0].all.length + consumers[1].all.length < 100) {
    await topic.pass(100);
    for (const consumer of consumers) consumer.ackAll();
  }
  await topic.pass(100);
  await topic.changeLeader(partition);
  const next = await topic.attach(partition, 'next');
  await topic.pass(3_000);
  await topic.send('a', [':last']);
  for (let round = 0; round < 5; round++) await topic.pass(10);
  expect(next.contents()).toEqual(['a:last']);
});

it('goes on with the dead letters of a group that had many before it moved', async () => {
  const topic = await MovingTopic.create(2);
  let stored = 0;
  for (const setup of topic.partitions) {
    const deadLetterTopic = 5 as TopicId;
    setup.definitions.change(1, { maxDeliveries: 1, poisonPolicy: POISON_POLICY_SKIP, deadLetterTopic });
    setup.answerLetter = ({ producerSequence: sequence }) => {
      if (sequence <= stored) return { type: 'refused', code: 'WRITER_UNKNOWN' };
      if (sequence > stored + 1) return { type: 'refused', code: 'SEQUENCE_GAP' };
      stored++;
      return { type: 'stored' };
    };
  }
  const { partition: from } = topic.route('a');
  const consumers = [await topic.attach(from, 'old'), await topic.attach(1 - from, 'next')] as const;
  const failAll = async (): Promise<void> => {
    for (let left = 20; left > 0; left--) {
      for (const consumer of consumers)
        for (const message of consumer.open.slice(0, 1)) consumer.nack(message);
      await wait(topic);
    }
  };
  await topic.send(
    'a',
    Array.from({ length: 12 }, (_, at) => `:${at}`),
  );
  await failAll();
  expect(stored).toBe(12);
  await topic.move('a', 1 - from);
  await topic.send('a', [':12', ':13']);
  await failAll();
  expect(stored).toBe(14);
});
