/** Deduplication by two endpoints, in a group that has forgotten the queue's producer name. */
import { OrderedProducer, SeriatimError } from '@seriatim/client';
import { TestBroker } from '@seriatim/testing';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { WINDOW_MILLISECONDS } from '../../../../packages/sqs/src/deduplication-window.ts';
import { DEDUPLICATION_HEADER } from '../../../../packages/sqs/src/message-format.ts';
import type { QueueDefinition } from '../../../../packages/sqs/src/queue-catalog.ts';
import { QueueWriter } from '../../../../packages/sqs/src/queue-writer.ts';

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

it.each(['a', 'a changed'])('drops a slow send that its repeat "%s" has overtaken', async (value) => {
  await using broker = await TestBroker.start();
  const { one, other, stored } = await stage(broker);
  let repeat: unknown;
  vi.spyOn(OrderedProducer.prototype, 'send').mockImplementationOnce(async function (
    this: OrderedProducer,
    ...given
  ) {
    repeat = await other([value]);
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

it.each(['TOO_MANY_IDS', 'UNSUPPORTED'] as const)('stores a batch in order despite %s', async (code) => {
  await using broker = await TestBroker.start();
  const { one, stored } = await stage(broker);
  const refusal = new SeriatimError(code, 'refused', { outcome: 'not-applied' });
  vi.spyOn(OrderedProducer.prototype, 'send').mockRejectedValueOnce(refusal);
  await one(['a', 'b']);
  expect(await stored()).toEqual(['a', 'b']);
});

it('counts the messages that wait for their turn towards the limit', async () => {
  await using broker = await TestBroker.start();
  const { one } = await stage(broker);
  const send = vi.spyOn(OrderedProducer.prototype, 'send').mockReturnValueOnce(new Promise(() => {}));
  void one(Array.from({ length: 70 }, (_, at) => String.fromCharCode(50 + at).repeat(1_000_000)));
  await vi.waitFor(() => expect(send).toHaveBeenCalled(), 10_000);
  await expect(one(['z'], 'h')).rejects.toThrow('bytes of this queue wait for the cluster');
});

it('gives up the check of its name when a purge replaces the sender', async () => {
  await using broker = await TestBroker.start();
  const { one, stored, definition } = await stage(broker);
  const check = vi
    .spyOn(broker.cluster, 'retrying')
    .mockImplementationOnce(
      (_, { signal }) => new Promise((_, reject) => signal?.addEventListener('abort', reject)),
    );
  const waiting = one(['a']);
  await vi.waitFor(() => expect(check).toHaveBeenCalled(), 10_000);
  definition.purgedAt = 1;
  await one(['b'], 'h');
  expect(check.mock.calls[0]?.[1].signal?.aborted).toBe(true);
  await waiting;
  expect((await stored()).sort()).toEqual(['a', 'b']);
});

it('needs no more sends for an id with each of its uses', async () => {
  await using broker = await TestBroker.start();
  const { one, stored, definition } = await stage(broker);
  vi.spyOn(Date, 'now').mockReturnValue(Date.now() + WINDOW_MILLISECONDS + 600_000);
  const send = vi.spyOn(OrderedProducer.prototype, 'send');
  const costs: number[] = [];
  for (let use = 1; use <= 15; use++) {
    // This opens a sender with an empty window.
    definition.scopeChangedAt = use;
    send.mockClear();
    await one(['a']);
    costs.push(send.mock.calls.length);
  }
  expect(await stored()).toHaveLength(15);
  expect(costs[14]).toBe(costs[13]);
});
