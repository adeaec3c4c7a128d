import { describe, expect, it } from 'vitest';
import { fakeMessage } from '../../src/consumer/fake-message.ts';
import type { ConsumedMessage } from '../../src/contracts/consumed-message.ts';
import { setUp, take } from './consumer-setup.ts';

describe('ackAndWait', () => {
  /** A consumer that has taken one message of each of two groups. */
  async function holding() {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    publish(2, 2);
    const member = consumer();
    const messages: ConsumedMessage[] = [];
    await clock.until(take(member, 2, (message) => void messages.push(message)));
    return { clock, subscriptions, member, messages: messages as [ConsumedMessage, ConsumedMessage] };
  }

  it('resolves when its acknowledgement is durable, while that of another group is not', async () => {
    const { clock, subscriptions, messages } = await holding();
    subscriptions.answerMilliseconds = 20;
    const from = clock.now();
    const first = messages[0].ackAndWait();
    await clock.pass(5);
    subscriptions.answerMilliseconds = 'never';
    messages[1].ack();
    expect(await clock.until(first)).toBe(true);
    expect(clock.now() - from).toBeGreaterThanOrEqual(20);
    expect(await messages[0].ackAndWait()).toBe(true);
  });

  it('resolves with false if the consumer ends before the answer, or has ended', async () => {
    const { clock, subscriptions, member, messages } = await holding();
    subscriptions.answerMilliseconds = 'never';
    const first = messages[0].ackAndWait();
    await clock.pass(50);
    member.abort();
    expect([await first, await messages[1].ackAndWait()]).toEqual([false, false]);
  });

  it('needs no broker for a fake message', async () => {
    const message = fakeMessage({ group: 'g', value: 'v' });
    expect([await message.ackAndWait(), message.settled]).toEqual([true, true]);
  });
});
