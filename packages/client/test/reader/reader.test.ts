import { FETCH_FROM_TIME, RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import { SeriatimError } from '../../src/contracts/error.ts';
import type { StoredMessage } from '../../src/contracts/record.ts';
import { OrderedProducer } from '../../src/producer/producer.ts';
import { Reader, type ReadOptions } from '../../src/reader/reader.ts';
import { FakeBroker } from '../support/fake-broker.ts';
import { FakeTransport } from '../support/fake-transport.ts';
import { TestClock } from '../support/test-clock.ts';

const ADDRESSES = ['n:1', 'n:2', 'n:3'];

async function setUp(messages = 60, groups = 6) {
  const clock = new TestClock(3);
  const broker = new FakeBroker(ADDRESSES);
  broker.createTopic('t', 3);
  const transport = new FakeTransport(broker, clock);
  const cluster = new Cluster({ endpoints: ADDRESSES, transport, clock });
  const producer = new OrderedProducer({ cluster });
  const list = Array.from({ length: messages }, (_, index) => ({
    group: `g${index % groups}`,
    value: `${index}`,
    key: 'k',
  }));
  if (messages > 0) await clock.until(producer.sendOrderedMessages('t', list));
  const reader = new Reader({ cluster });
  const all = (options: Partial<ReadOptions>): Promise<StoredMessage[]> =>
    clock.until(collect(reader.read({ topic: 't', untilEnd: true, ...options })));
  return { clock, cluster, broker, transport, producer, reader, all };
}

async function collect(messages: AsyncIterable<StoredMessage>): Promise<StoredMessage[]> {
  const list: StoredMessage[] = [];
  for await (const message of messages) list.push(message);
  return list;
}

const failure = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => 'read',
    (error: unknown) => error,
  );

describe('Reader', () => {
  it('fails with UNSUPPORTED at a node that does not know the read of a whole topic', async () => {
    const { all, broker, transport } = await setUp();
    broker.log = () => {
      throw new RefusalError('INVALID_REQUEST', 'unknown field');
    };
    expect(await failure(all({}))).toMatchObject({ code: 'UNSUPPORTED' });
    expect(transport.fetches.map(({ request }) => request.wholeTopic)).toEqual([true, true, true]);
  });

  it("continues a group's read if retention overtakes its first stream", async () => {
    const { all, broker, transport } = await setUp(60, 1);
    const log = broker.log.bind(broker);
    broker.log = (request) => {
      if (transport.fetched > 0 && transport.fetches.length === 1)
        throw new RefusalError('OFFSET_OUT_OF_RANGE', 'removed');
      return log(request);
    };
    expect(await all({ group: 'g0' })).toHaveLength(60);
  });

  it('does not connect again after its cluster was closed', async () => {
    const { all, cluster } = await setUp();
    cluster.close();
    expect(await failure(all({ partition: 0 }))).toMatchObject({ code: 'CLOSED' });
  });

  it('merges all partitions, each in its order, with everything a message has', async () => {
    const { all } = await setUp();
    const messages = await all({});
    expect(messages).toHaveLength(60);
    const next = [0, 0, 0];
    const sequences = new Map<string, number>();
    for (const message of messages) {
      expect(message.offset).toBe(next[message.partition]);
      next[message.partition] = message.offset + 1;
      expect(message.sequence).toBe((sequences.get(message.group) ?? 0) + 1);
      sequences.set(message.group, message.sequence);
      expect(message).toMatchObject({
        topic: 't',
        routeEpoch: 7,
        timestamp: 1_700_000_000_000 + message.offset,
      });
      expect(message.key.toString()).toBe('k');
    }
  });

  it('goes on behind the last message when streams break, again and again', async () => {
    const { all, transport } = await setUp();
    transport.breakFetchAfter = () => 3;
    const messages = await all({});
    expect(messages.map(({ value }) => Number(value.toString())).sort((a, b) => a - b)).toEqual(
      Array.from({ length: 60 }, (_, index) => index),
    );
    expect(transport.fetches.length).toBeGreaterThan(9);
    expect(transport.fetches.some(({ request }) => /^p\d:[1-9]/.test(request.position))).toBe(true);
  });

  it('goes to another node when one is down', async () => {
    const { all, transport } = await setUp();
    transport.down.add('n:2');
    expect(await all({})).toHaveLength(60);
  });

  it('reads one partition from an offset, and one group with a single stream', async () => {
    const { all, broker, transport } = await setUp();
    expect((await all({ partition: 1, from: 15 })).map(({ offset }) => offset)).toEqual([15, 16, 17, 18, 19]);
    transport.fetches.length = 0;
    const group = await all({ group: 'g4' });
    expect(group.map(({ sequence }) => sequence)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    expect(group.every((message) => message.group === 'g4')).toBe(true);
    expect(transport.fetches).toHaveLength(1);
    expect(await all({ group: 'nobody' })).toEqual([]);
    const { partition } = broker.route('t', 'g4');
    expect(await all({ group: 'g4', partition })).toHaveLength(10);
    expect(await all({ group: 'g4', partition: (partition + 1) % 3 })).toEqual([]);
  });

  it('gives each message of a group that moves once and in order, though streams break', async () => {
    const { clock, broker, producer, reader, transport } = await setUp(0);
    const controller = new AbortController();
    const seen: number[] = [];
    let broken = 0;
    transport.breakFetchAfter = () => broken++ % 3;
    const reading = (async () => {
      for await (const { sequence } of reader.read({ topic: 't', group: 'g', signal: controller.signal })) {
        seen.push(sequence);
      }
    })();
    reading.catch(() => {});
    for (const partition of [0, 1, 0, 2, 0]) {
      broker.moveGroup('t', 'g', partition);
      const list = ['a', 'b', 'c'].map((value) => ({ group: 'g', value }));
      await clock.until(producer.sendOrderedMessages('t', list));
      await clock.pass(partition * 300);
    }
    await clock.pass(5000);
    expect(seen).toEqual(Array.from({ length: 15 }, (_, index) => index + 1));
    expect(broken).toBeGreaterThan(5);
    controller.abort();
    await clock.until(failure(reading));
  });

  it('skips nothing of a group that is new, or moves, before the first message from "latest" on', async () => {
    const { clock, broker, producer, reader, transport } = await setUp();
    const controller = new AbortController();
    const { signal } = controller;
    const seen: string[] = [];
    transport.breakFetchAfter = () => 1;
    const reads = ['g1', 'new'].map(async (group) => {
      for await (const { value } of reader.read({ topic: 't', group, from: 'latest', signal })) {
        seen.push(`${group} ${value}`);
      }
    });
    await clock.pass(250);
    transport.breakFetchAfter = () => 0;
    await clock.pass(300);
    const home = broker.route('t', 'g1').partition;
    for (const partition of [(home + 1) % 3, home]) {
      broker.moveGroup('t', 'g1', partition);
      await clock.until(producer.sendSingleOrderedMessage('t', 'g1', undefined, `${partition === home}`));
    }
    await clock.until(producer.sendSingleOrderedMessage('t', 'new', undefined, 'first'));
    transport.breakFetchAfter = () => 100;
    await clock.pass(2000);
    expect(seen.sort()).toEqual(['g1 false', 'g1 true', 'new first']);
    controller.abort();
    await Promise.all(reads.map((read) => clock.until(failure(read))));
  });

  it('waits at the end for what is stored later, until it is told to stop', async () => {
    const { clock, reader, producer } = await setUp();
    const controller = new AbortController();
    const seen: string[] = [];
    const reading = (async () => {
      for await (const { value } of reader.read({ topic: 't', from: 'latest', signal: controller.signal })) {
        seen.push(value.toString());
      }
    })();
    reading.catch(() => {});
    await clock.pass(100);
    await clock.until(producer.sendSingleOrderedMessage('t', 'g1', undefined, 'later'));
    await clock.pass(100);
    expect(seen).toEqual(['later']);
    controller.abort();
    expect(await clock.until(failure(reading))).toMatchObject({ code: 'CANCELLED' });
  });

  it('waits at the end for any time, though its streams break now and then', async () => {
    const { clock, reader, producer, transport } = await setUp(0);
    const controller = new AbortController();
    const seen: string[] = [];
    const reading = (async () => {
      for await (const { value } of reader.read({ topic: 't', signal: controller.signal })) {
        seen.push(value.toString());
      }
    })();
    reading.catch(() => {});
    for (let breaks = 0; breaks < 3; breaks++) {
      await clock.pass(40_000);
      for (const address of ADDRESSES) transport.down.add(address);
      await clock.pass(10);
      transport.down.clear();
    }
    await clock.until(producer.sendSingleOrderedMessage('t', 'g1', undefined, 'late'));
    await clock.pass(1_000);
    expect(seen).toEqual(['late']);
    controller.abort();
    await clock.until(failure(reading));
  });

  it('skips nothing from "latest" on when its streams break before the first message', async () => {
    const { clock, reader, producer, transport } = await setUp();
    const controller = new AbortController();
    const seen: string[] = [];
    // Each stream says where it begins and breaks with the next response.
    transport.breakFetchAfter = () => 1;
    const reading = (async () => {
      for await (const { value } of reader.read({ topic: 't', from: 'latest', signal: controller.signal })) {
        seen.push(value.toString());
      }
    })();
    reading.catch(() => {});
    await clock.pass(250);
    // Now none gives anything: the message is stored while no stream is open.
    transport.breakFetchAfter = () => 0;
    await clock.pass(300);
    await clock.until(producer.sendSingleOrderedMessage('t', 'g1', undefined, 'between'));
    await clock.pass(300);
    transport.breakFetchAfter = () => 100;
    await clock.pass(2000);
    expect(seen).toEqual(['between']);
    expect(transport.fetches.filter(({ request }) => request.position === '')).toHaveLength(3);
    controller.abort();
    await clock.until(failure(reading));
  });

  it('finds a topic that the nodes learn of a moment later', async () => {
    const { clock, broker, reader } = await setUp(0);
    broker.behind = true;
    const reading = clock.until(collect(reader.read({ topic: 'new', partition: 0, untilEnd: true })));
    clock.schedule(15, () => broker.createTopic('new', 1));
    expect(await reading).toEqual([]);
  });

  it('takes no more from the broker than its reader takes', async () => {
    const { clock, reader, transport } = await setUp(600, 6);
    const messages = reader.readBatches({ topic: 't', untilEnd: true });
    const first = await clock.until(messages.next());
    await clock.pass(5000);
    expect(first.done).toBe(false);
    // Each of the three partitions waits with one batch in its hand.
    expect(transport.fetches).toHaveLength(3);
    expect(transport.fetched).toBeLessThanOrEqual(5);
    await clock.until(messages.return());
  });

  it('ends at once on return while the cluster is down', async () => {
    const { clock, reader, transport } = await setUp(0);
    for (const address of ADDRESSES) transport.down.add(address);
    const messages = reader.read({ topic: 't' });
    const next = messages.next();
    await clock.pass(100);
    const started = clock.now();
    await clock.until(messages.return());
    expect([await next, clock.now() - started]).toEqual([{ done: true, value: undefined }, 0]);
  });

  it('does not wait for ever for a broker that says nothing', async () => {
    const { clock, all, transport } = await setUp(3, 3);
    transport.silent = true;
    const started = clock.now();
    expect(await failure(all({ partition: 0, timeout: 1000 }))).toMatchObject({
      code: 'DEADLINE',
    });
    expect(clock.now() - started).toBeLessThan(2500);
  });

  it('fails at its timeout if a stream that follows new messages never opens', async () => {
    const { clock, all, transport } = await setUp(3, 3);
    transport.silent = true;
    transport.queued = true;
    const started = clock.now();
    const read = all({ partition: 0, untilEnd: false, timeout: 10_000 });
    expect(await failure(read)).toMatchObject({ code: 'DEADLINE' });
    expect(Math.round((clock.now() - started) / 1000)).toBe(10);
  });

  it('waits beyond its timeout for a node that delays the first response', async () => {
    const { clock, reader, transport } = await setUp(3, 3);
    transport.silent = true;
    const read = reader.read({ topic: 't', partition: 0, timeout: 10_000 });
    expect((await clock.until(read.next())).value).toMatchObject({ offset: 0 });
    await clock.until(read.return());
  });

  it('asks once for the partitions of reads that begin together, though one is cancelled', async () => {
    const { clock, reader, transport } = await setUp(3, 3);
    const controller = new AbortController();
    let questions = 0;
    transport.onCall = (_address, name) => {
      if (name !== 'DescribeTopic') return;
      questions++;
      clock.soon(() => controller.abort());
    };
    const reads = [controller.signal, undefined, undefined].map((signal) =>
      collect(reader.read({ topic: 't', untilEnd: true, signal })).then(
        ({ length }) => length,
        ({ code }) => code,
      ),
    );
    expect(await clock.until(Promise.all(reads))).toEqual(['CANCELLED', 3, 3]);
    expect(questions).toBe(1);
  });

  it('begins again if retention removes the earliest message before it is read', async () => {
    const { all, transport } = await setUp(6, 1);
    let removals = 3;
    transport.breakFetchAfter = () => {
      if (removals-- > 0) throw new RefusalError('OFFSET_OUT_OF_RANGE', 'offset 0 is not stored');
      return Number.POSITIVE_INFINITY;
    };
    expect(await all({ group: 'g0' })).toHaveLength(6);
  });

  it('asks for its start time again if retention passes the place where it waits', async () => {
    const { clock, reader, transport } = await setUp(0);
    transport.breakFetchAfter = () => {
      if (transport.fetches.at(-1)?.request.position === '') return 1;
      throw new RefusalError('OFFSET_OUT_OF_RANGE', 'offset 0 is not stored');
    };
    const stop = new AbortController();
    const options = { topic: 't', partition: 0, from: { time: 1 }, signal: stop.signal };
    const read = failure(collect(reader.read(options)));
    await clock.pass(6_000);
    stop.abort();
    expect(await clock.until(read)).toMatchObject({ code: 'CANCELLED' });
    expect(transport.fetches[2]?.request).toMatchObject({ from: FETCH_FROM_TIME, position: '' });
  });

  it('refuses at once what no retry changes, and in time what does not get better', async () => {
    const { clock, all, transport, reader } = await setUp(3, 3);
    expect(await failure(all({ topic: 'nowhere' }))).toMatchObject({ code: 'UNKNOWN_TOPIC' });
    expect(await failure(all({ partition: 9 }))).toMatchObject({ code: 'UNKNOWN_PARTITION' });
    expect(await failure(all({ partition: 0, from: 99 }))).toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
    expect(await failure(all({ from: 5 }))).toMatchObject({ code: 'INVALID_ARGUMENT' });
    expect(await failure(all({ partition: 0, from: -1 }))).toMatchObject({ code: 'INVALID_ARGUMENT' });
    for (const address of ADDRESSES) transport.down.add(address);
    const started = clock.now();
    const error = await clock.until(
      failure(collect(reader.read({ topic: 't', partition: 0, timeout: 2000 }))),
    );
    expect(error).toBeInstanceOf(SeriatimError);
    expect(error).toMatchObject({ code: 'PEER_UNREACHABLE' });
    expect(clock.now() - started).toBeLessThan(2500);
  });
});
