import { describe, expect, it } from 'vitest';
import type { Fate } from '../support/fake-transport.ts';
import { failure, messagesOf, setUp } from './producer-setup.ts';

/** A producer whose groups `g0` and `g3` share their requests, and a signal for their calls. */
async function setUpSharedRequest() {
  const parts = setUp({ partitions: 4 });
  // Each group gets the next partition. The first node leads the partitions 0 and 3.
  await parts.clock.until(parts.producer.sendOrderedMessages('t', messagesOf(4, 4)));
  const giveUp = new AbortController();
  const { signal } = giveUp;
  const send = (group: string) =>
    failure(parts.producer.sendSingleOrderedMessage('t', group, undefined, 'x', { signal }));
  return { ...parts, giveUp, send };
}

describe('OrderedProducer: listeners that give calls up', () => {
  it('reports an unknown outcome for each group of a request whose answer is lost', async () => {
    const { clock, broker, transport, producer, giveUp, send } = await setUpSharedRequest();
    const fates: Fate[] = ['answer lost'];
    transport.fate = () => fates.shift() ?? 'ok';
    producer.events.once('retry', () => giveUp.abort());
    const calls = [send('g0'), send('g3')];
    for (const call of calls) expect(await clock.until(call)).toMatchObject({ outcome: 'unknown' });
    expect(broker.group('t', 'g3')).toEqual(['3', 'x']);
  });

  it('stores an equal message after one that was given up and is stored', async () => {
    const { clock, broker, producer, giveUp, send } = await setUpSharedRequest();
    broker.partition('t', 0).leader = -1;
    producer.events.once('retry', () => giveUp.abort());
    const calls = [send('g0'), send('g3')];
    await clock.until(Promise.all(calls));
    const next = producer.sendSingleOrderedMessage('t', 'g3', undefined, 'x');
    expect(await clock.until(next)).toMatchObject({ sequence: 3, duplicate: false });
    expect(broker.group('t', 'g3')).toEqual(['3', 'x', 'x']);
  });
});
