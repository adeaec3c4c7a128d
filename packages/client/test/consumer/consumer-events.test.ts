import { afterEach, describe, expect, it, vi } from 'vitest';
import { RejectMessage } from '../../src/contracts/reject-message.ts';
import { setUp } from './consumer-setup.ts';

describe('the events of a consumer', () => {
  afterEach(() => void vi.restoreAllMocks());

  it('say what a handler threw, and that a message stops its group', async () => {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    subscriptions.maxDeliveries = 2;
    publish(3, 3);
    const member = consumer();
    const seen: unknown[] = [];
    member.events.on('failed', ({ group, attempt, error }) => seen.push([group, attempt, `${error}`]));
    member.events.on('parked', ({ group, sequence, reason }) => seen.push([group, sequence, reason]));
    const running = member.run(({ group, attempt }) => {
      if (group === 'g1') throw new Error(`no ${attempt}`);
      if (group === 'g2') throw new RejectMessage('never');
    });
    await clock.pass(500);
    expect(seen).toEqual([
      ['g1', 1, 'Error: no 1'],
      ['g2', 1, 'RejectMessage: never'],
      ['g2', 1, 'never'],
      ['g1', 2, 'Error: no 2'],
      ['g1', 1, 'no 2'],
    ]);
    await clock.until(Promise.all([member.close(), running]));
  });

  it('say when the connection is lost for more than a moment, and when it is back', async () => {
    const { clock, subscriptions, consumer } = setUp(1);
    const member = consumer();
    const seen: string[] = [];
    member.events.on('connected', ({ address }) => seen.push(address));
    member.events.on('disconnected', ({ error }) => seen.push(error.code));
    const running = member.run(() => {});
    await clock.pass(100);
    subscriptions.breakNode('n:1');
    await clock.pass(5000);
    expect(seen).toEqual(['n:1']);
    subscriptions.down.add('n:1');
    subscriptions.breakNode('n:1');
    await clock.pass(5000);
    expect(seen).toEqual(['n:1', 'PEER_UNREACHABLE']);
    subscriptions.down.delete('n:1');
    await clock.pass(5000);
    expect(seen).toEqual(['n:1', 'PEER_UNREACHABLE', 'n:1']);
    await clock.until(Promise.all([member.close(), running]));
    expect(seen).toHaveLength(3);
  });

  it('say nothing of a short break after a long quiet time, which also ends no consumer', async () => {
    const { clock, cluster, subscriptions } = setUp(1);
    const member = cluster.consumer({ topic: 't', subscription: 's', timeout: 2000 });
    const seen: string[] = [];
    member.events.on('connected', ({ address }) => seen.push(address));
    member.events.on('disconnected', ({ error }) => seen.push(error.code));
    const running = member.run(() => {}).catch((error: Error) => void seen.push(error.message));
    await clock.pass(4000);
    subscriptions.down.add('n:1');
    subscriptions.breakNode('n:1');
    await clock.pass(200);
    subscriptions.down.delete('n:1');
    await clock.pass(5000);
    expect(seen).toEqual(['n:1']);
    await clock.until(Promise.all([member.close(), running]));
  });

  it('are lines on stderr where nobody listens, but not a flood of them', async () => {
    const lines: string[] = [];
    vi.spyOn(console, 'error').mockImplementation((line: string) => void lines.push(line));
    const { clock, cluster, publish } = setUp(1);
    publish(50, 50);
    const member = cluster.consumer({ topic: 't', subscription: 's', name: 'worker' });
    const running = member.run(({ attempt }) => {
      if (attempt === 1) throw new Error('card\ndeclined');
    });
    await clock.pass(1500);
    expect(lines).toHaveLength(10);
    expect(lines.slice(0, 2)).toEqual([
      'seriatim worker: connected to subscription s of topic t',
      'seriatim worker: message 1 of group "g0" in topic t failed, attempt 1: card declined',
    ]);
    publish(1, 1);
    await clock.pass(100);
    expect(lines.slice(10)).toEqual([
      'seriatim worker: lines left out: 41',
      'seriatim worker: message 2 of group "g0" in topic t failed, attempt 1: card declined',
    ]);
    await clock.until(Promise.all([member.close(), running]));
  });
});
