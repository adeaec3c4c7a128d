import { beforeEach, expect, test } from 'vitest';
import type { TopicId } from '../../src/contracts/cluster.ts';
import type { SubscriptionChanges, SubscriptionId } from '../../src/contracts/subscription.ts';
import type { MetaResult } from '../../src/meta/execute.ts';
import { FakeMetaShard, registerNodes, topicCommand } from '../meta/fakes.ts';
import { createCommand, settings } from '../meta/subscription-command.ts';

const ORDERS = 1 as TopicId;
const LETTERS = 2 as TopicId;
const FIRST = 1 as SubscriptionId;
let meta: FakeMetaShard;

beforeEach(() => {
  meta = new FakeMetaShard(1);
  registerNodes(meta, 3);
  meta.run(topicCommand('orders', 4, 3));
  meta.run(topicCommand('letters', 1, 1));
  meta.run(createCommand(ORDERS, 'billing', 'a'));
});

const alter = (changed: SubscriptionChanges, subscription = FIRST): MetaResult =>
  meta.run({
    type: 'alterSubscription',
    subscription,
    settings: changed,
    time: 60,
    who: 'ada',
    why: 'slow handlers',
  });

test('changes what is named, keeps the rest, and records who did it, once', () => {
  const changed = { leaseMilliseconds: 60_000, poisonPolicy: 1, deadLetterTopic: LETTERS };
  expect(alter(changed)).toEqual({ type: 'done' });
  expect(alter(changed)).toEqual({ type: 'done' });
  expect(meta.state(1).subscriptionById(FIRST)).toMatchObject({ ...settings(), ...changed, generation: 1 });
  expect(meta.state(1).subscriptionActions(FIRST).slice(1)).toEqual([
    { time: 60, action: 'alter', group: '', sequence: 0, who: 'ada', why: 'slow handlers' },
  ]);
});

test('writes dead letters with another producer after their topic has changed, and only then', () => {
  const producer = () => meta.state(1).subscriptionById(FIRST)?.deadLetterProducer ?? 0;
  const producers = [producer()];
  const skip = { poisonPolicy: 1, deadLetterTopic: LETTERS };
  for (const changed of [
    { maxDeliveries: 6 },
    skip,
    skip,
    { poisonPolicy: 0, deadLetterTopic: null },
    skip,
  ]) {
    expect(alter(changed)).toEqual({ type: 'done' });
    producers.push(producer());
  }
  const [first = 0] = producers;
  expect(producers.map((id) => id - first)).toEqual([0, 0, 1, 1, 2, 3]);
});

test.each([
  { maxDeliveries: 0 },
  { poisonPolicy: 1 },
  { poisonPolicy: 1, deadLetterTopic: ORDERS },
  { poisonPolicy: 1, deadLetterTopic: 9 as TopicId },
  { backoffMilliseconds: 40_000 },
])('refuses %j, and changes nothing', (changed) => {
  const before = meta.state(1).subscriptionById(FIRST);
  expect(alter(changed)).toMatchObject({ code: 'INVALID_SUBSCRIPTION' });
  expect(meta.state(1).subscriptionById(FIRST)).toEqual(before);
});

test('refuses a subscription that is not there', () => {
  expect(alter({ maxDeliveries: 6 }, 9 as SubscriptionId)).toMatchObject({ code: 'UNKNOWN_SUBSCRIPTION' });
});
