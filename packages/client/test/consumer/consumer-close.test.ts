import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { losses, setUp, take } from './consumer-setup.ts';

describe('Consumer.close', () => {
  it('settles all that was acknowledged, also what is more than may be unanswered', async () => {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    publish(20, 20);
    subscriptions.answerMilliseconds = 20;
    const member = consumer({ unansweredRowsMax: 3 });
    await clock.until(take(member, 20, (message) => message.ack()));
    await clock.until(member.close());
    const settled = Array.from({ length: 20 }, (_, group) => subscriptions.settled(0, `g${group}`));
    expect(settled).toEqual(Array.from({ length: 20 }, () => 1));
  });

  it('sends again what a node had too much of', async () => {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    publish(1, 1);
    let refused = 0;
    subscriptions.refuse = () => (refused++ === 0 ? 'OVERLOADED' : '');
    const member = consumer();
    await clock.until(take(member, 1, (message) => message.ack()));
    await clock.until(member.close());
    expect(subscriptions.settled(0, 'g0')).toBe(1);
  });

  it('settles at the next leader what the one before did not answer', async () => {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    publish(4, 2);
    const member = consumer();
    await clock.until(take(member, 4, (message) => message.ack()));
    subscriptions.breakNode('n:1');
    await clock.pass(2);
    await clock.until(member.close());
    expect([0, 1].map((group) => subscriptions.settled(0, `g${group}`))).toEqual([2, 2]);
  });

  it('does not wait for a failure or a release that was refused', async () => {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    publish(1, 1);
    subscriptions.refuse = () => 'INVALID_REQUEST';
    const member = consumer();
    await clock.until(take(member, 1, (message) => message.nack()));
    await clock.pass(100);
    const from = clock.now();
    await clock.until(member.close());
    expect(clock.now() - from).toBeLessThan(100);
  });

  it('ends by its deadline where nobody answers any more, and tells what is not known to be settled before a flush ends', async () => {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    publish(1, 1);
    subscriptions.answerMilliseconds = 'never';
    const member = consumer();
    const lost = losses(member);
    await clock.until(take(member, 1, (message) => message.ack()));
    const told = member.flush().then(() => lost.length);
    const from = clock.now();
    await clock.until(member.close({ timeout: 700 }));
    expect(clock.now() - from).toBe(700);
    expect(await told).toBe(1);
    expect(lost).toEqual(['g0 LEASE_LOST']);
  });

  it('gives back at once what no handler has begun, and the rest of a group when its handler ends', async () => {
    const { clock, subscriptions, consumer, publish } = setUp();
    publish(60, 30);
    const leaving = consumer();
    const begun: string[] = [];
    const running = leaving.run(
      async ({ group, sequence }) => {
        begun.push(`${group}.${sequence}`);
        await clock.sleep(group === 'g0' ? 5000 : 500);
      },
      { concurrency: 2 },
    );
    await clock.pass(100);
    expect(begun).toHaveLength(2);
    void leaving.close();
    const staying = consumer();
    const taken: string[] = [];
    void staying.run(({ group, sequence }) => void taken.push(`${group}.${sequence}`));
    await clock.pass(100);
    expect(taken).toHaveLength(56);
    await clock.pass(600);
    expect(taken).toHaveLength(57);
    await clock.until(running);
    await clock.pass(100);
    expect([...begun, ...taken].sort()).toEqual([...new Set([...begun, ...taken])].sort());
    expect(taken).toHaveLength(58);
    expect(subscriptions.rows.filter(({ code }) => code !== '')).toEqual([]);
    await clock.until(staying.close());
  });

  it('ends run with an error when a handler hangs, and tells that handler by its signal', async () => {
    const { clock, consumer, publish } = setUp(1);
    publish(1, 1);
    const member = consumer();
    const signals: AbortSignal[] = [];
    const stopping = new AbortController();
    const running = member.run(
      ({ signal }) => {
        signals.push(signal);
        return new Promise(() => {});
      },
      { signal: stopping.signal, close: 700 },
    );
    running.catch(() => {});
    await clock.pass(100);
    const from = clock.now();
    stopping.abort();
    await expect(clock.until(running)).rejects.toMatchObject({ code: 'DEADLINE', details: { handlers: 1 } });
    expect(clock.now() - from).toBe(700);
    expect(signals.map(({ reason }) => reason.details)).toEqual([
      { group: 'g0', partition: 0, code: 'CLOSED' },
    ]);
  });

  it('ends run with the error when the consumer can not go on and a handler hangs', async () => {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    publish(1, 1);
    const member = consumer();
    const signals: AbortSignal[] = [];
    const running = member.run(({ signal }) => {
      signals.push(signal);
      return new Promise(() => {});
    });
    running.catch(() => {});
    await clock.pass(100);
    const deleted = new RefusalError('UNKNOWN_SUBSCRIPTION', 'deleted');
    subscriptions.refuseOpen = () => deleted;
    subscriptions.endAll(deleted);
    await expect(clock.until(running)).rejects.toMatchObject({ code: 'UNKNOWN_SUBSCRIPTION' });
    expect(signals.map(({ reason }) => reason.details.code)).toEqual(['UNKNOWN_SUBSCRIPTION']);
  });
});
