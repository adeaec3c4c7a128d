import { Buffer } from 'node:buffer';
import { encodeProduceResponse, MessageWalker, RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import { UnreachableError } from '../../src/contracts/error.ts';
import { PartitionProducer } from '../../src/producer/partition-producer.ts';
import { FakeBroker } from '../support/fake-broker.ts';
import { FakeTransport } from '../support/fake-transport.ts';
import { TestClock } from '../support/test-clock.ts';

function setUp(refusals: Error[]) {
  const clock = new TestClock(2);
  const fake = new FakeTransport(new FakeBroker(['n:1']), clock);
  const walker = new MessageWalker();
  const requests: ReturnType<MessageWalker['produce']>[] = [];
  const transport = {
    connect: (address: string) => ({
      ...fake.connect(address),
      produce: async (bytes: Buffer) => {
        requests.push(walker.produce(bytes));
        const refusal = refusals.shift();
        if (refusal !== undefined) throw refusal;
        return encodeProduceResponse({ partition: 3, baseOffset: 40, messages: 2, timestampMs: 1000 });
      },
    }),
  };
  const producer = new PartitionProducer({ cluster: new Cluster({ endpoints: ['n:1'], transport, clock }) });
  return { clock, requests, producer };
}

const MESSAGES = [{ value: 'a', key: 'k' }, { value: Buffer.alloc(500) }];

describe('PartitionProducer', () => {
  it('sends messages without group to the named partition, again after what was certainly not stored', async () => {
    const { clock, requests, producer } = setUp([new RefusalError('NO_LEADER', 'no leader')]);
    const receipt = await clock.until(producer.send('t', 3, MESSAGES));
    expect(receipt).toEqual({ partition: 3, baseOffset: 40, messages: 2, timestamp: 1000 });
    expect(requests).toHaveLength(2);
    expect(requests[1]).toMatchObject({ topic: 't', partition: 3, count: 2 });
  });

  it('does not send again what may be stored', async () => {
    const lost = new UnreachableError('PEER_UNREACHABLE', 'broken', { outcome: 'unknown' });
    const { clock, requests, producer } = setUp([lost]);
    const error = await clock.until(producer.send('t', 3, MESSAGES).catch((thrown: unknown) => thrown));
    expect(error).toMatchObject({ code: 'PEER_UNREACHABLE', outcome: 'unknown' });
    expect(requests).toHaveLength(1);
  });
});

describe('a PartitionProducer among three nodes', () => {
  function amongThree() {
    const clock = new TestClock(2);
    const broker = new FakeBroker(['n:1', 'n:2', 'n:3']);
    broker.createTopic('t', 1, 3);
    const fake = new FakeTransport(broker, clock);
    const asked: string[] = [];
    const refusals: Error[] = [];
    const transport = {
      connect: (address: string) => {
        const connection = fake.connect(address);
        const produce = async (bytes: Buffer, timeout: number): Promise<Buffer> => {
          asked.push(address);
          if (refusals.length > 0) throw refusals.pop();
          return connection.produce(bytes, timeout);
        };
        return { ...connection, produce };
      },
    };
    const producer = new Cluster({ endpoints: broker.addresses, transport, clock }).partitionProducer();
    const send = (): Promise<unknown> => clock.until(producer.send('t', 0, MESSAGES));
    /** Makes a node the leader, sends once, and returns the nodes that get the next three sends. */
    const askedAfterMoveTo = async (address: string): Promise<string[]> => {
      broker.partition('t', 0).leader = broker.addresses.indexOf(address);
      await send();
      await clock.pass(200);
      asked.length = 0;
      for (let count = 0; count < 3; count++) await send();
      return [...new Set(asked)];
    };
    return { clock, refusals, askedAfterMoveTo };
  }

  it('learns the leader, and within 5 s a new one', async () => {
    const { clock, askedAfterMoveTo } = amongThree();
    expect(await askedAfterMoveTo('n:2')).toEqual(['n:2']);
    await clock.pass(5_000);
    expect(await askedAfterMoveTo('n:3')).toEqual(['n:3']);
  });

  it('asks for the new leader at once after a refusal', async () => {
    const { refusals, askedAfterMoveTo } = amongThree();
    await askedAfterMoveTo('n:2');
    refusals.push(new RefusalError('NO_LEADER', 'no leader'));
    expect(await askedAfterMoveTo('n:3')).toEqual(['n:3']);
  });
});
