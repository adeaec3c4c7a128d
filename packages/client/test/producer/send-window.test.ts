import { expect, it } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import { UnreachableError } from '../../src/contracts/error.ts';
import type { BrokerConnection } from '../../src/contracts/ports.ts';
import { OrderedProducer } from '../../src/producer/producer.ts';
import { FakeBroker } from '../support/fake-broker.ts';
import { FakeTransport } from '../support/fake-transport.ts';
import { TestClock } from '../support/test-clock.ts';

const STEP_MILLISECONDS = 10;

/** Sends `count` kB over a link that the requests in flight share. */
async function upload(bytesPerSecond: number, count: number) {
  const clock = new TestClock();
  const broker = new FakeBroker(['n:1', 'n:2', 'n:3']);
  broker.createTopic('t', 6);
  const direct = new FakeTransport(broker, clock);
  const seen = { timeouts: 0, together: 0 };
  let uploads = 0;
  const connect = (address: string): BrokerConnection => {
    const connection = direct.connect(address);
    const orderedProduce = async (request: Buffer, timeout: number): Promise<Buffer> => {
      const end = clock.now() + timeout;
      seen.together = Math.max(seen.together, ++uploads);
      let left = request.length;
      for (; left > 0 && clock.now() < end; left -= (bytesPerSecond * STEP_MILLISECONDS) / 1_000 / uploads)
        await clock.sleep(STEP_MILLISECONDS);
      uploads--;
      if (left <= 0) return connection.orderedProduce(request, timeout);
      seen.timeouts++;
      throw new UnreachableError('DEADLINE', 'too slow', { outcome: 'unknown' });
    };
    return { ...connection, orderedProduce };
  };
  const cluster = new Cluster({ endpoints: broker.addresses, clock, transport: { connect } });
  const value = 'x'.repeat(1_000);
  const messages = Array.from({ length: count }, (_, index) => ({ group: `g${index}`, value }));
  const { failures } = await clock.until(new OrderedProducer({ cluster }).sendSettled('t', messages));
  return { ...seen, failures: failures.length };
}

it('stores 2 MB over 100 kB/s within the default timeout', async () => {
  expect(await upload(100_000, 2_000)).toMatchObject({ timeouts: 0, failures: 0 });
});

it('has many requests in flight on a fast link', async () => {
  const { together, failures } = await upload(10_000_000, 12_000);
  expect(failures).toBe(0);
  expect(together).toBeGreaterThanOrEqual(6);
});

it('sends to other partitions while a large request is stuck', async () => {
  const clock = new TestClock();
  const broker = new FakeBroker(['n:1']);
  for (const topic of ['stuck', 'other']) broker.createTopic(topic, 1);
  const direct = new FakeTransport(broker, clock).connect('n:1');
  const orderedProduce = (request: Buffer, timeout: number): Promise<Buffer> =>
    request.includes('stuck') ? new Promise(() => {}) : direct.orderedProduce(request, timeout);
  const transport = { connect: () => ({ ...direct, orderedProduce }) };
  const producer = new OrderedProducer({ endpoints: ['n:1'], clock, transport });
  void producer.send('stuck', { group: 'g', value: Buffer.alloc(600_000) });
  await clock.pass(100);
  expect(await clock.until(producer.send('other', { group: 'g', value: 'x' }), 100)).toMatchObject({
    sequence: 1,
  });
});

it('gives the space beside a stuck request to the idle partition, not to the stuck one', async () => {
  const clock = new TestClock();
  const broker = new FakeBroker(['n:1']);
  broker.createTopic('t', 2);
  const direct = new FakeTransport(broker, clock).connect('n:1');
  const orderedProduce = (request: Buffer, timeout: number): Promise<Buffer> =>
    request.length > 100_000 ? new Promise(() => {}) : direct.orderedProduce(request, timeout);
  const producer = new OrderedProducer({
    endpoints: ['n:1'],
    clock,
    transport: { connect: () => ({ ...direct, orderedProduce }) },
  });
  const groups = Array.from({ length: 16 }, (_, index) => `g${index}`);
  const receipts = await clock.until(
    producer.send(
      't',
      groups.map((group) => ({ group, value: '' })),
    ),
  );
  const [stuck = [], idle = []] = [0, 1].map((partition) =>
    groups.filter((_, index) => receipts[index]?.partition === partition),
  );
  for (const group of stuck) void producer.send('t', { group, value: Buffer.alloc(600_000) });
  await clock.pass(100);
  const sent = producer.send('t', { group: idle[0] as string, value: 'x' });
  expect(await clock.until(sent, 100)).toMatchObject({ partition: 1, sequence: 2 });
});

/** One node. Its connection carries the bytes of all calls in order. */
async function behindLink(bytesPerSecond: number, isStuck = (_request: Buffer): boolean => false) {
  const clock = new TestClock();
  const broker = new FakeBroker(['n:1']);
  broker.createTopic('t', 6);
  broker.createTopic('other', 1);
  const direct = new FakeTransport(broker, clock).connect('n:1');
  const sizes: number[] = [];
  let freeAt = 0;
  const carry = async (bytes: number): Promise<void> => {
    freeAt = Math.max(freeAt, clock.now()) + Math.ceil((1_000 * bytes) / bytesPerSecond);
    await clock.sleep(freeAt - clock.now());
  };
  const connection: BrokerConnection = {
    ...direct,
    call: (...given) => carry(100).then(() => direct.call(...given)),
    orderedProduce: async (request, timeout) => {
      // A call of the same moment overtakes this one.
      await clock.sleep(1);
      sizes.push(request.length);
      await carry(request.length);
      return isStuck(request) ? new Promise(() => {}) : direct.orderedProduce(request, timeout);
    },
  };
  const transport = { connect: () => connection };
  const producer = new OrderedProducer({ endpoints: ['n:1'], clock, transport });
  const groups = Array.from({ length: 24 }, (_, index) => ({ group: `g${index}`, value: '' }));
  const receipts = await clock.until(producer.send('t', groups));
  const waitOf = async (group: string, bytes: number, topic = 't'): Promise<number> => {
    const start = clock.now();
    await producer.send(topic, { group, value: Buffer.alloc(bytes) });
    return clock.now() - start;
  };
  const groupOf = (partition: number, nth = 0): string =>
    groups.filter((_, index) => receipts[index]?.partition === partition)[nth]?.group as string;
  return { clock, producer, waitOf, groupOf, sizes };
}

it('lets a small send wait for at most two large ones on a slow link', async () => {
  const { clock, waitOf } = await behindLink(250_000);
  const large = Array.from({ length: 7 }, (_, index) => waitOf(`g${index}`, 1_000_000));
  const small: Promise<number>[] = [];
  for (let index = 8; index < 24; index++) {
    await clock.pass(1_000);
    small.push(waitOf(`g${index}`, 10));
  }
  expect(Math.max(...(await clock.until(Promise.all(small))))).toBeLessThan(8_200);
  expect(Math.max(...(await clock.until(Promise.all(large))))).toBeLessThan(28_500);
});

it('sends a large message beside large requests that have arrived and are stuck', async () => {
  const { clock, waitOf, groupOf } = await behindLink(100_000_000, ({ length }) => length > 900_000);
  for (const partition of [0, 1]) void waitOf(groupOf(partition), 1_000_000);
  await clock.pass(1);
  expect(await clock.until(waitOf(groupOf(2), 600_000))).toBeLessThan(300);
});

it.each(['t', 'other'])('lets endless uploads take turns beside small sends to topic %s', async (chatty) => {
  const { clock, waitOf, groupOf } = await behindLink(250_000);
  const end = clock.now() + 120_000;
  const longestWait = async (group: string, bytes: number, topic = 't'): Promise<number> => {
    let longest = 0;
    for (; clock.now() < end; await clock.sleep(10))
      longest = Math.max(longest, await waitOf(group, bytes, topic));
    return longest;
  };
  const waits = Promise.all([
    longestWait(groupOf(0), 1_000_000),
    longestWait(groupOf(1), 1_000_000),
    longestWait(groupOf(1, 1), 1_000_000),
    longestWait('large', 1_000_000, 'other'),
    longestWait(groupOf(1, 2), 10, chatty),
  ]);
  // Three queues take turns of 4 s, and two groups share one of the queues.
  expect(Math.max(...(await clock.until(waits, 200_000)))).toBeLessThan(25_000);
});

it('combines the partitions that have waited for a fast link', async () => {
  const { clock, waitOf, groupOf, sizes } = await behindLink(100_000_000);
  sizes.length = 0;
  const large = waitOf(groupOf(0), 600_000);
  await clock.pass(1);
  const others = [1, 2, 3, 4, 5].map((partition) => waitOf(groupOf(partition), 5_000));
  await clock.until(Promise.all([large, ...others]));
  expect(sizes).toHaveLength(2);
});

it("keeps the place of a send that does not fit into another partition's request", async () => {
  const { clock, producer, waitOf, groupOf } = await behindLink(250_000);
  const end = clock.now() + 40_000;
  const sendUntilEnd = async (group: string, bytes: number): Promise<void> => {
    while (clock.now() < end) await waitOf(group, bytes);
  };
  const others = [sendUntilEnd(groupOf(1), 1_000_000), sendUntilEnd(groupOf(0), 10_000)];
  await clock.pass(100);
  const whole = producer.send(
    't',
    { group: groupOf(1, 1), value: Buffer.alloc(600_000) },
    { expectedSequence: 1 },
  );
  others.push(...[2, 3].map((nth) => sendUntilEnd(groupOf(1, nth), 1_000_000)));
  expect(await clock.until(whole, 11_000)).toMatchObject({ sequence: 2 });
  await clock.until(Promise.all(others));
});

it('keeps the place of a send that does not fit behind a smaller one of its partition', async () => {
  const { clock, producer, waitOf, groupOf } = await behindLink(250_000);
  const others = [waitOf(groupOf(0), 1_000_000)];
  await clock.pass(100);
  others.push(waitOf(groupOf(1), 10_000));
  await clock.pass(10);
  const message = { group: groupOf(1, 1), value: Buffer.alloc(600_000) };
  const whole = producer.send('t', message, { expectedSequence: 1 });
  await clock.pass(10);
  others.push(...[2, 3].map((nth) => waitOf(groupOf(1, nth), 1_000_000)));
  expect(await clock.until(whole, 11_000)).toMatchObject({ sequence: 2 });
  await clock.until(Promise.all(others));
});

/** Three nodes. Each connection carries its calls in order, and the slow ones share a link. */
async function behindSharedLink({
  isStuck = (_request: Buffer): boolean => false,
  kilobytesPerSecond = 150,
  partitions = 6,
} = {}) {
  const clock = new TestClock();
  const broker = new FakeBroker(['n:1', 'n:2', 'n:3']);
  broker.createTopic('t', partitions);
  const direct = new FakeTransport(broker, clock);
  const slow = new Set<string>();
  const frozen = new Set<string>();
  const busy = new Set<string>();
  const addressOf = new Map<string, string>();
  const connect = (address: string): BrokerConnection => {
    const connection = direct.connect(address);
    let last = Promise.resolve();
    const transfer = async (bytes: number): Promise<void> => {
      if (frozen.has(address)) await new Promise(() => {});
      if (!slow.has(address)) return;
      // A small call needs a round trip, and next to none of the link.
      if (bytes < 1_500) return clock.sleep(100);
      busy.add(address);
      for (let left = bytes; left > 0; left -= (kilobytesPerSecond * STEP_MILLISECONDS) / busy.size)
        await clock.sleep(STEP_MILLISECONDS);
      busy.delete(address);
    };
    const carry = (bytes: number, timeout: number): Promise<void> =>
      new Promise((resolve, reject) => {
        clock.schedule(timeout, () =>
          reject(new UnreachableError('DEADLINE', 'late', { outcome: 'unknown' })),
        );
        last = last.then(() => transfer(bytes)).then(resolve);
      });
    return {
      ...connection,
      call: (...given) => carry(100, given[2]).then(() => connection.call(...given)),
      orderedProduce: async (request, timeout) => {
        for (const [group] of request.toString('latin1').matchAll(/group-\d\d/g))
          addressOf.set(group, address);
        await carry(request.length, timeout);
        return isStuck(request) ? new Promise(() => {}) : connection.orderedProduce(request, timeout);
      },
    };
  };
  const producer = new OrderedProducer({ endpoints: broker.addresses, clock, transport: { connect } });
  const waitOf = async (group: string, bytes: number): Promise<number> => {
    const start = clock.now();
    await producer.send('t', { group, value: Buffer.alloc(bytes) });
    return clock.now() - start;
  };
  const groups = Array.from({ length: 24 }, (_, index) => `group-${10 + index}`);
  // The second message of a group goes to its leader.
  for (const group of [...groups, ...groups]) await clock.until(waitOf(group, 1));
  const groupAt = (address: string, nth = 0): string =>
    groups.filter((group) => addressOf.get(group) === address)[nth] as string;
  return { clock, slow, frozen, waitOf, groupAt, addresses: broker.addresses };
}

it.each([1, 300_000])('lets sends of 1 MB take turns on a shared link, after %i bytes', async (earlier) => {
  const { clock, slow, waitOf, groupAt, addresses } = await behindSharedLink();
  for (const address of addresses) slow.add(address);
  for (const address of addresses) await clock.until(waitOf(groupAt(address), earlier));
  const large = addresses.map((address) => waitOf(groupAt(address), 1_000_000));
  const small: Promise<number>[] = [];
  for (let second = 0; second < 20; second++) {
    await clock.pass(1_000);
    small.push(...addresses.map((address) => waitOf(groupAt(address, 1), 10)));
  }
  expect(Math.max(...(await clock.until(Promise.all(small))))).toBeLessThan(7_000);
  expect(Math.max(...(await clock.until(Promise.all(large))))).toBeLessThan(21_000);
});

it('gives a node with many small sends its turn beside endless uploads to the others', async () => {
  const { clock, slow, waitOf, groupAt, addresses } = await behindSharedLink();
  for (const address of addresses) slow.add(address);
  const end = clock.now() + 90_000;
  const longestWait = async (group: string, bytes: number): Promise<number> => {
    let longest = 0;
    while (clock.now() < end) longest = Math.max(longest, await waitOf(group, bytes));
    return longest;
  };
  const large = addresses.map((address) => longestWait(groupAt(address), 1_000_000));
  const small = [1, 2, 3].map((nth) => longestWait(groupAt('n:3', nth), 10));
  expect(Math.max(...(await clock.until(Promise.all([...large, ...small]), 200_000)))).toBeLessThan(25_000);
});

it.each([
  { what: 'a message below 256 KiB', earlier: 1, bytes: 200_000, waitMax: 100 },
  {
    what: 'a node that took a very large message quickly',
    earlier: 1_000_000,
    bytes: 1_000_000,
    waitMax: 100,
  },
  { what: 'any other for longer than an attempt', earlier: 1, bytes: 1_000_000, waitMax: 10_100 },
])('does not let an upload to a frozen node delay $what', async ({ earlier, bytes, waitMax }) => {
  const { clock, frozen, waitOf, groupAt } = await behindSharedLink();
  await clock.until(waitOf(groupAt('n:2'), earlier));
  frozen.add('n:1');
  for (const nth of [0, 1, 2, 3]) waitOf(groupAt('n:1', nth), 1_000_000).catch(() => {});
  await clock.pass(10);
  expect(await clock.until(waitOf(groupAt('n:2'), bytes))).toBeLessThan(waitMax);
});

it('gives the turn to a node whose link is busy with smaller uploads', async () => {
  const { clock, slow, waitOf, groupAt, addresses } = await behindSharedLink();
  for (const address of addresses) slow.add(address);
  let isOver = false;
  const sendOn = async (group: string, bytes: number): Promise<void> => {
    while (!isOver) await waitOf(group, bytes);
  };
  const others = [sendOn(groupAt('n:1'), 400_000), sendOn(groupAt('n:3'), 400_000)];
  others.push(...[1, 2, 3, 4].map((nth) => sendOn(groupAt('n:2', nth), 255_000)));
  await clock.pass(1_000);
  const waits = [];
  for (let send = 0; send < 4; send++) waits.push(await clock.until(waitOf(groupAt('n:2'), 400_000)));
  expect(Math.max(...waits)).toBeLessThan(25_000);
  isOver = true;
  await clock.until(Promise.allSettled(others));
});

it('ends the turn of a stuck request that has arrived at a busy node', async () => {
  const { clock, waitOf, groupAt } = await behindSharedLink({ isStuck: ({ length }) => length > 290_000 });
  // Quick answers raise the node's limit, so the stuck request does not fill its link.
  await clock.until(waitOf(groupAt('n:1'), 250_000));
  waitOf(groupAt('n:1'), 300_000).catch(() => {});
  await clock.pass(1);
  const large = waitOf(groupAt('n:2'), 280_000);
  for (let step = 0; step < 50; step++) {
    waitOf(groupAt('n:1', 1), 20_000).catch(() => {});
    await clock.pass(20);
  }
  expect(await clock.until(large)).toBeLessThan(200);
});

it('keeps the limit of a link when its node proves fast while sends wait for the turn', async () => {
  const options = { kilobytesPerSecond: 500, partitions: 24 };
  const { clock, slow, waitOf, groupAt, addresses } = await behindSharedLink(options);
  for (const address of addresses) slow.add(address);
  const large = [waitOf(groupAt('n:1'), 1_000_000)];
  await clock.pass(10);
  large.push(...[0, 1, 2, 3, 4, 5].map((nth) => waitOf(groupAt('n:2', nth), 1_000_000)));
  await clock.pass(4_500);
  expect(await clock.until(waitOf(groupAt('n:2', 6), 10))).toBeLessThan(4_500);
  await clock.until(Promise.all(large));
});
