/** The programs in test/always/compatibility use each old name against a node. These are the edges. */
import { describe, expect, it } from 'vitest';
import { NEW_SUBSCRIPTION } from '../../src/admin/subscription-info.ts';
import { Cluster } from '../../src/cluster.ts';
import { withHold } from '../../src/contracts/legacy.ts';
import { readMessages } from '../../src/contracts/message-input.ts';
import { setUp as setUpConsumer, take } from '../consumer/consumer-setup.ts';
import { failure, setUp } from '../producer/producer-setup.ts';

describe('a message with old field names', () => {
  it.for([
    [{ messageGroup: 'old', timestamp: 1 }, 'old', 1],
    [{ group: 'read', life: 1, messageGroup: 'old', timestamp: 1 }, 'old', 1],
    [{ group: 'new', messageGroup: 'own', timestamp: 1 }, 'new', undefined],
    [{ group: 'new', messageGroup: '' }, 'new', undefined],
    [{ group: 'new', timestamp: 1 }, 'new', undefined],
    [{ messageGroup: 'old', timestamp: 1, producerTimestamp: 2 }, 'old', 2],
    [{ messageGroup: 'old', timestamp: 'noon' }, 'old', undefined],
  ] as const)('%o goes to group %s with time %s', ([fields, group, producerTimestamp]) => {
    expect(readMessages([{ ...fields, value: 'x' }], {})).toMatchObject([{ group, producerTimestamp }]);
  });

  it('is not overtaken if the producer refuses it', async () => {
    const { clock, producer } = setUp({ messageBytesMax: 100 });
    const sends = ['x'.repeat(200), 'small'].map((value) => producer.send('t', { messageGroup: 'a', value }));
    const errors = await clock.until(Promise.all(sends.map(failure)));
    expect(errors.map(({ code }) => code)).toEqual(['MESSAGE_TOO_LARGE', 'EARLIER_FAILED']);
  });
});

it('names the old option in the error for its wrong value', () => {
  const given = { topic: 't', name: 's', holdMilliseconds: '5s' };
  expect(() => NEW_SUBSCRIPTION(given, 'subscription')).toThrow('holdMilliseconds: "5s" is not');
});

it.for([
  [['holdLost'], ['HOLD_TAKEN'], 'HOLD_LOST'],
  [['leaseLost'], ['LEASE_TAKEN'], 'LEASE_LOST'],
  [['leaseLost', 'holdLost'], ['LEASE_TAKEN', 'HOLD_TAKEN'], 'LEASE_LOST'],
] as const)(
  'a consumer that listens to %s gets %s, and %s in its signal',
  async ([events, told, aborted]) => {
    const { clock, subscriptions, consumer, publish } = setUpConsumer(1);
    publish(1, 1);
    const member = consumer();
    const codes: string[] = [];
    for (const name of events) member.events.on(name, ({ code }: { code: string }) => codes.push(code));
    const [message] = await clock.until(take(member, 1));
    subscriptions.take(0, 'g0', 'LEASE_TAKEN');
    await clock.pass(5);
    expect([codes, message?.signal.reason.code]).toEqual([told, aborted]);
    await clock.until(member.close());
  },
);

it.for(['nack', 'abort'] as const)('a listener of holdLost gets the old code after %s', async (end) => {
  const { clock, consumer, publish } = setUpConsumer(1);
  publish(1, 1);
  const member = consumer();
  member.events.on('holdLost', () => {});
  const [message] = await clock.until(take(member, 1));
  if (end === 'nack') message?.nack();
  else member.abort();
  expect(message?.signal.reason.code).toBe('HOLD_LOST');
  await clock.until(member.close());
});

it.for(['leaseMilliseconds', 'holdMilliseconds'])('takes a subscription whose %s was changed', (name) => {
  const described = withHold({ topic: 't', name: 's', leaseMilliseconds: 30_000 });
  for (const changed of [{ ...described, [name]: 5_000 }, Object.assign(described, { [name]: 5_000 })]) {
    expect(NEW_SUBSCRIPTION(changed, 'subscription').leaseMilliseconds).toBe(5_000);
  }
});

describe('loose values that a release took', () => {
  it('may be a set of endpoints, and half of a back-off', () => {
    const cluster = new Cluster({
      endpoints: new Set(['n:1']),
      backoff: { maxMilliseconds: '500' },
    } as never);
    cluster.close();
    expect(cluster.view.candidates).toEqual(['n:1']);
    expect(cluster.backoff).toEqual({ firstMilliseconds: 20, maxMilliseconds: 500 });
  });

  it('may be the name of a signal in place of the options of close', async () => {
    const { clock, producer } = setUp();
    const sent = producer.send('t', { group: 'a', value: 'x' });
    await clock.until(producer.close('SIGTERM' as never));
    expect((await sent).sequence).toBe(1);
  });
});
