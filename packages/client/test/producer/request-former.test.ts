import { expect, test } from 'vitest';
import { messagesOf, setUp } from './producer-setup.ts';

/** Ten known groups of one partition. `send` sends to a group and lets a millisecond pass. */
async function withLatency(milliseconds: number, options: Parameters<typeof setUp>[0] = {}) {
  const { clock, broker, transport, producer } = setUp({ partitions: 1, ...options });
  await clock.until(producer.sendOrderedMessages('t', messagesOf(10, 10)));
  broker.requests.length = 0;
  transport.latency = () => milliseconds;
  const message = (group: number, bytes: number) => ({ group: `g${group}`, value: Buffer.alloc(bytes) });
  const send = (group: number, bytes: number, count = 1): Promise<void> => {
    void producer.send('t', new Array(count).fill(message(group, bytes)));
    return clock.pass(1);
  };
  return { clock, broker, transport, producer, message, send };
}

test.each([
  ['a small request delays no message', 100, [40, 1, 1, 1]],
  ['one large message delays no other one', 20_000, [1, 1, 1, 1]],
  ['messages gather while a large request is in flight', 500, [40, 3]],
])('%s', async (_, bytes, requests) => {
  const { clock, broker, producer, send } = await withLatency(20);
  const start = clock.now();
  await send(0, bytes, requests[0]);
  for (const group of [1, 2, 3]) await send(group, 10);
  await clock.until(producer.flush());
  expect(broker.requests.map(({ walked }) => walked.count)).toEqual(requests);
  expect(clock.now() - start).toBeLessThan(100);
});

test('messages wait for a large request for at most 250 ms', async () => {
  const { clock, transport, send } = await withLatency(3_000);
  await send(0, 500, 40);
  await send(1, 10);
  await clock.pass(240);
  expect(transport.inFlight).toBe(1);
  await clock.pass(15);
  expect(transport.inFlight).toBe(2);
});

test('an older request that hangs does not prolong the gathering', async () => {
  const { clock, transport, producer, send } = await withLatency(3_000);
  await send(0, 10);
  transport.latency = () => 5;
  await send(1, 500, 40);
  await send(2, 10);
  await clock.pass(50);
  expect(producer.pendingMessages).toBe(1);
});

test('a backlog leaves in several requests at once', async () => {
  const { clock, transport, producer, message } = await withLatency(20, { requestMessagesMax: 39 });
  await clock.until(
    producer.send(
      't',
      [0, 1, 2].flatMap((group) => new Array(39).fill(message(group, 500))),
    ),
  );
  expect(transport.inFlightMax).toBe(3);
});

test('a producer finds the winner of a quick election at once, and asks rarely in a long one', async () => {
  const { clock, broker, producer, send } = await withLatency(1);
  const partition = broker.partition('t', 0);
  for (const election of [150, 200, 250]) {
    partition.leader = -1;
    await send(0, 10);
    await clock.pass(election);
    partition.leader = 0;
    await clock.pass(50);
    expect(producer.pendingMessages).toBe(0);
  }
  partition.leader = -1;
  await send(0, 10);
  await clock.pass(1_000);
  broker.requests.length = 0;
  await clock.pass(1_000);
  expect(broker.requests.length).toBeLessThanOrEqual(10);
});

/** Sends to known groups of partitions with one leader. Gives the partitions of each request. */
async function partitionsOfRequests(loads: readonly (readonly [groups: number, messagesEach: number])[]) {
  const options = { partitions: 9, requestBytesTarget: 2_000, requestsPerNodeMax: 1 };
  const { clock, broker, producer } = setUp(options);
  const all = messagesOf(2_700, 2_700);
  const known = await clock.until(producer.sendSettled('t', all));
  const partitionOf = (group: string): number => known.receipt(Number(group.slice(1))).partition;
  const messages = loads.flatMap(([groups, messagesEach], at) =>
    all
      .filter(({ group }) => partitionOf(group) === 3 * at)
      .slice(0, groups)
      .flatMap(({ group }) => new Array(messagesEach).fill({ group, value: Buffer.alloc(100) })),
  );
  // The last small request of each partition ends its backlog.
  for (const group of new Set(messages.map((message) => message.group)))
    await clock.until(producer.send('t', { group, value: '' }));
  broker.requests.length = 0;
  await clock.until(producer.send('t', messages));
  return broker.requests.map(({ walked: { buffer, groupStarts, groupEnds } }) => {
    const groups = [...groupStarts].map((start, at) => buffer.toString('utf8', start, groupEnds[at]));
    return [...new Set(groups.map(partitionOf))].sort().join();
  });
}

test('partitions with a backlog take turns to fill a request, and delay no other partition', async () => {
  const [first, ...later] = await partitionsOfRequests([
    [100, 1],
    [100, 1],
    [2, 1],
  ]);
  expect(['0,6', '3,6']).toContain(first);
  expect(later.slice(0, 4)).toEqual(first === '0,6' ? ['3', '0', '3', '0'] : ['0', '3', '0', '3']);
});

test('a few busy groups take turns with a partition of many groups', async () => {
  const partitions = await partitionsOfRequests([
    [4, 200],
    [200, 1],
  ]);
  expect(partitions.slice(0, 9).filter((one) => one === '3').length).toBeGreaterThanOrEqual(4);
});

test('a later topic does not wait for the whole backlog of the first one', async () => {
  const limits = { requestsPerNodeMax: 1, requestBytesTarget: 1_024 };
  const { clock, broker, producer, message } = await withLatency(1, limits);
  broker.createTopic('later', 1);
  await clock.until(producer.send('later', message(0, 10)));
  const stored: string[] = [];
  const topics = [...new Array(50).fill('t'), 'later'];
  const sends = topics.map((topic, at) =>
    producer.send(topic, message(at % 10, 1_024)).then(() => stored.push(topic)),
  );
  await clock.until(Promise.all(sends));
  expect(stored.indexOf('later')).toBeLessThan(3);
});
