/** Deduplication by two endpoints, in a group that has forgotten the queue's producer name. */
import { OrderedProducer } from '@seriatim/client';
import { TestBroker } from '@seriatim/testing';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { WINDOW_MILLISECONDS } from '../../../packages/sqs/src/deduplication-window.ts';
import { DEDUPLICATION_HEADER } from '../../../packages/sqs/src/message-format.ts';
import type { QueueDefinition } from '../../../packages/sqs/src/queue-catalog.ts';
import { QueueWriter } from '../../../packages/sqs/src/queue-writer.ts';

const { send } = OrderedProducer.prototype;
afterEach(() => void vi.restoreAllMocks());

/** Only the group `g` has forgotten the name. The endpoint `one` knows that, and holds the name. */
async function stage(broker: TestBroker) {
  const { cluster } = broker;
  const { name, id: topicId } = await cluster.admin.topics.create({ name: 'q.fifo', partitions: 1 });
  const definition = { name, topicId, attributes: {}, purgedAt: 0, scopeChangedAt: 0 };
  const endpoint = () => {
    const writer = new QueueWriter(cluster, () => ({ ...definition }) as QueueDefinition, 100);
    onTestFinished(() => writer.close());
    // The first letter of a value is its deduplication id.
    return async (values: string[], group = 'g') => {
      const rest = { hasRequestTrace: false, checksums: {} };
      const messages = values.map((value) => {
        const headers = [{ name: DEDUPLICATION_HEADER, value: value.charAt(0) }];
        return {
          message: { group, value, headers },
          deduplicationId: value.charAt(0),
          bytes: value.length,
          ...rest,
        };
      });
      return writer.send(messages);
    };
  };
  const [one, other] = [endpoint(), endpoint()];
  await one(['0']);
  const natives = Array.from({ length: 256 }, (_, at) => cluster.producer({ producerName: `native-${at}` }));
  await Promise.all(natives.map((native) => native.send(name, { group: 'g', value: '-' })));
  await Promise.all(natives.map((native) => native.close()));
  await one(['1']);
  const stored = async () => (await broker.messages(name)).slice(258).map(({ value }) => String(value));
  return { one, other, stored, definition };
}

it.each(['g', 'h'])('knows an id that another endpoint has stored in group %s', async (group) => {
  await using broker = await TestBroker.start();
  const { one, other, stored } = await stage(broker);
  const first = await other(['a'], group);
  expect(await one(['a'])).toEqual(first);
  expect(await stored()).toEqual(['a']);
});

it.each([
  ['a', 'g'],
  ['a changed', 'g'],
  ['a', 'h'],
])('drops a slow send that its repeat "%s" in group %s has overtaken', async (value, group) => {
  await using broker = await TestBroker.start();
  const { one, other, stored } = await stage(broker);
  let repeat: unknown;
  vi.spyOn(OrderedProducer.prototype, 'send').mockImplementationOnce(async function (
    this: OrderedProducer,
    ...given
  ) {
    repeat = await other([value], group);
    return send.apply(this, given);
  });
  expect(await one(['a'])).toEqual(repeat);
  expect(await stored()).toEqual([value]);
});

it('stores an id again after five minutes, in the order of its batch', async () => {
  await using broker = await TestBroker.start();
  const { one, other, stored } = await stage(broker);
  await one(['a', 'b']);
  vi.spyOn(Date, 'now').mockReturnValue(Date.now() + WINDOW_MILLISECONDS + 60_000);
  await other(['a', 'b changed', 'c']);
  expect(await stored()).toEqual(['a', 'b', 'a', 'b changed', 'c']);
});

it('stores an id again after a purge', async () => {
  await using broker = await TestBroker.start();
  const { one, stored, definition } = await stage(broker);
  await one(['a']);
  definition.purgedAt = (await broker.messages(definition.name)).at(-1)?.timestamp ?? 0;
  await one(['a']);
  expect(await stored()).toEqual(['a', 'a']);
});

it('counts the messages of such a group towards the limit', async () => {
  await using broker = await TestBroker.start();
  const { one } = await stage(broker);
  const large = one(Array.from({ length: 70 }, (_, at) => String.fromCharCode(50 + at).repeat(1_000_000)));
  await expect(one(['z'], 'h')).rejects.toThrow('bytes of this queue wait for the cluster');
  await large;
});

it('stores a batch in order', async () => {
  await using broker = await TestBroker.start();
  const { one, stored } = await stage(broker);
  await one(['b', 'c', 'a']);
  expect(await stored()).toEqual(['b', 'c', 'a']);
});

it.each(['g', 'h'])('repeats a request that waits behind a fenced one in group %s', async (group) => {
  await using broker = await TestBroker.start();
  const { one, other, stored } = await stage(broker);
  await one(['a'], group);
  await other(['b'], group);
  // These need several requests, so the last ones wait behind the refused run.
  const ids = [...'cdefghijkl'];
  const results = await Promise.all(ids.map((id) => one([id.repeat(900_000)], group)));
  expect(results.flat().map(({ status }) => status)).toEqual(ids.map(() => 'fulfilled'));
  expect((await stored()).map((value) => value[0]).sort()).toEqual(['a', 'b', ...ids]);
});

it('forgets the ids of a cluster that its client has left', async () => {
  await using broker = await TestBroker.start();
  const {
    one,
    definition: { name },
  } = await stage(broker);
  await broker.cluster.admin.topics.delete(name);
  await broker.cluster.admin.topics.create({ name, partitions: 1 });
  broker.cluster.identity.generation++;
  await one(['1']);
  expect((await broker.messages(name)).map(({ value }) => String(value))).toEqual(['1']);
});

it.each(['g', 'h'])(
  'reads the ids of a new cluster before a waiting send goes to group %s there',
  async (group) => {
    await using broker = await TestBroker.start();
    const { one, stored, definition } = await stage(broker);
    vi.spyOn(OrderedProducer.prototype, 'send').mockImplementationOnce(async function (
      this: OrderedProducer,
      ...given
    ) {
      broker.cluster.identity.generation++;
      const headers = [{ name: DEDUPLICATION_HEADER, value: 'a' }];
      await broker.cluster.producer().send(definition.name, { group, value: 'a first', headers });
      return send.apply(this, given);
    });
    expect(await one(['a'], group)).toMatchObject([{ status: 'fulfilled' }]);
    expect(await stored()).toEqual(['a first']);
  },
);
