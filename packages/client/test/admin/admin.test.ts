import type { SmallCalls } from '@seriatim/protocol';
import { brokerService, RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import { UnreachableError } from '../../src/contracts/error.ts';
import type { BrokerTransport } from '../../src/contracts/ports.ts';
import { FakeBroker } from '../support/fake-broker.ts';
import { FakeTransport } from '../support/fake-transport.ts';
import { TestClock } from '../support/test-clock.ts';

function setUp() {
  const clock = new TestClock(5);
  const broker = new FakeBroker(['n:1', 'n:2']);
  const transport = new FakeTransport(broker, clock);
  /** Runs after a call was done and before its answer arrives; may throw. */
  const hooks: { after: (name: keyof SmallCalls) => void } = { after: () => {} };
  const hooked: BrokerTransport = {
    connect: (address) => {
      const connection = transport.connect(address);
      return {
        ...connection,
        call: async (name, request, timeout) => {
          const answer = await connection.call(name, request, timeout);
          hooks.after(name);
          return answer;
        },
      };
    },
  };
  const admin = new Cluster({ endpoints: ['n:1', 'n:2'], transport: hooked, clock }).admin;
  return { clock, broker, transport, hooks, admin };
}

const failure = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => 'done',
    (error: unknown) => error,
  );

describe('cluster.admin', () => {
  it('makes, lists, describes and deletes topics', async () => {
    const { clock, admin } = setUp();
    const made = await clock.until(admin.topics.create({ name: 't', partitions: 2, replicas: 1 }));
    expect(made).toMatchObject({ name: 't', partitions: 2 });
    expect((await clock.until(admin.topics.list())).map(({ name }) => name)).toEqual(['t']);
    expect((await clock.until(admin.topics.get('t'))).partitions).toHaveLength(2);
    expect(
      await clock.until(failure(admin.topics.create({ name: 't', partitions: 2, replicas: 3 }))),
    ).toMatchObject({
      code: 'TOPIC_EXISTS',
      outcome: 'not-applied',
      retryable: false,
    });
    await clock.until(admin.topics.delete('t'));
    expect(await clock.until(failure(admin.topics.delete('t')))).toMatchObject({ code: 'UNKNOWN_TOPIC' });
  });

  it('takes a topic for made when the answer was lost and the retry finds it', async () => {
    const { clock, admin, hooks } = setUp();
    let lost = 0;
    hooks.after = (name) => {
      if ((name === 'DeclareTopic' || name === 'DeleteTopic') && lost++ === 0) {
        throw new UnreachableError('PEER_UNREACHABLE', 'broken', { outcome: 'unknown' });
      }
    };
    expect(await clock.until(admin.topics.create({ name: 't', partitions: 2, replicas: 1 }))).toMatchObject({
      name: 't',
    });
    lost = 0;
    await clock.until(admin.topics.delete('t'));
    expect(lost).toBe(1);
  });

  it('retries what may get better until its deadline and follows the hint to the leader', async () => {
    const { clock, admin, hooks } = setUp();
    let refusals = 3;
    hooks.after = () => {
      if (refusals-- > 0) throw new RefusalError('NO_META_LEADER', 'no leader', { leaderAddress: 'n:2' });
    };
    expect(await clock.until(admin.topics.list())).toEqual([]);
    refusals = Number.POSITIVE_INFINITY;
    const started = clock.now();
    const error = await clock.until(failure(admin.topics.list({ timeout: 1000 })));
    expect(error).toMatchObject({ code: 'NO_META_LEADER', retryable: true, outcome: 'not-applied' });
    expect(clock.now() - started).toBeLessThanOrEqual(1000);
  });

  it('asks the node that a refusal names next', async () => {
    const { clock, admin, hooks, transport } = setUp();
    const asked: string[] = [];
    hooks.after = () => {
      if (asked.length < 4) throw new RefusalError('NO_META_LEADER', 'elsewhere', { leaderAddress: 'n:2' });
    };
    transport.onCall = (address) => asked.push(address);
    await clock.until(admin.cluster.capabilities());
    expect(asked.slice(1)).toEqual(['n:2', 'n:2', 'n:2']);
  });

  it('follows a hint without a pause, but not round and round', async () => {
    const { clock, admin, hooks, transport } = setUp();
    const asked: { readonly address: string; readonly at: number }[] = [];
    transport.onCall = (address) => asked.push({ address, at: clock.now() });
    hooks.after = () => {
      if (asked.length >= 5) return;
      const elsewhere = asked.at(-1)?.address === 'n:1' ? 'n:2' : 'n:1';
      throw new RefusalError('NO_META_LEADER', 'elsewhere', { leaderAddress: elsewhere });
    };
    await clock.until(admin.cluster.capabilities());
    const waits = asked.slice(1).map(({ at }, index) => at - (asked[index]?.at ?? 0) - 1);
    expect(asked).toHaveLength(5);
    // A call takes 1 ms; only the third hint in a row is waited for.
    expect(waits[0]).toBe(0);
    expect(waits[1]).toBe(0);
    expect(waits[2]).toBeGreaterThanOrEqual(10);
    expect(waits[3]).toBe(0);
  });

  it('asks again while the node asked may not know every topic', async () => {
    const { clock, admin, broker } = setUp();
    broker.behind = true;
    const found = admin.topics.get('new');
    clock.schedule(15, () => broker.createTopic('new', 2));
    expect((await clock.until(found)).partitions).toHaveLength(2);
  });

  it('tells whether a node supports a request type', async () => {
    const { broker, clock, admin } = setUp();
    expect(await clock.until(admin.cluster.supports('ORDERED_PRODUCE'))).toBe(true);
    broker.requestTypes = [1, 2, 3, 11];
    expect(await clock.until(admin.cluster.supports('ORDERED_PRODUCE'))).toBe(false);
  });

  it('refuses endpoints that are none', () => {
    expect(() => new Cluster({ endpoints: [] })).toThrow(/endpoints: none/);
    expect(() => new Cluster({ endpoints: ['nonsense'] })).toThrow(/"nonsense" is not host:port/);
  });
});

it('sends holdTimers only if it is set, because a released node refuses the field', () => {
  const sent = (holdTimers: number) => brokerService.CreateTopic.requestSerialize({ holdTimers } as never);
  expect([sent(0), sent(1)].map((bytes) => bytes.toString('hex'))).toEqual(['', '5001']);
});
