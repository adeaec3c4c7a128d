import { describe, expect, it } from 'vitest';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import type { ReplicaDispatch } from '../../../../src/partition/replica-dispatch.ts';
import type { Setup } from '../../setup.ts';
import type { Delivered, FakeConsumer } from './fake-consumer.ts';
import { consumer, produce, subscribed, turn } from './subscribed.ts';

/** Settles everything, and takes one message, so many times. */
async function takeSingly(setup: Setup, one: FakeConsumer, times: number): Promise<void> {
  for (let time = 0; time < times; time++) {
    one.ackAll();
    one.grant(1);
    await turn(setup);
  }
}

const many = (group: string, count: number): string =>
  Array.from({ length: count }, (_, at) => `${group}${at + 1}`).join(' ');

function queuesOf({ partition }: Setup) {
  return (partition.dispatch as ReplicaDispatch).dispatcher(1 as SubscriptionId)?.groups;
}

describe('turns', () => {
  it('go to quiet groups first, and to a busy one after eight of them', async () => {
    const setup = await subscribed();
    const one = await consumer(setup, 'one', 0);
    await produce(setup, `${many('z', 9)} a1 b1 c1 d1 e1 f1 g1 h1 i1`);
    await takeSingly(setup, one, 11);
    expect(one.contents().join(' ')).toBe('a:1 b:1 c:1 d:1 e:1 f:1 g:1 h:1 z:1 i:1 z:2');
  });

  it('have as many messages as the consumer asks for', async () => {
    const setup = await subscribed();
    const one = Object.assign(await consumer(setup, 'one'), { groupMessages: 2 });
    await produce(setup, `${many('a', 9)} ${many('b', 9)}`);
    expect(one.contents()).toEqual(['a:1', 'a:2', 'b:1', 'b:2']);
  });

  it('go to a busy group that waits to be read, while quiet groups fill the read-ahead', async () => {
    const setup = await subscribed({}, { readAheadBytesMax: 200, groupReadAheadMax: 2 });
    const one = Object.assign(await consumer(setup, 'one', 0), { groupMessages: 1 });
    for (let entry = 0; entry < 12; entry++) await produce(setup, 'z1');
    for (const group of 'abcdefghijklmnopqrstuvwxyABCDEFGHIJKLMNOPQRSTUVWXYZ')
      await produce(setup, `${group}1`);
    await takeSingly(setup, one, 45);
    const places = one.contents().flatMap((content, place) => (content.startsWith('z') ? [place] : []));
    expect(places).toEqual([0, 9, 18, 27, 36]);
  });

  it('come first to a group that was given back, even with a full read-ahead', async () => {
    const setup = await subscribed({}, { readAheadBytesMax: 40 });
    const one = await consumer(setup, 'one', 1);
    for (const group of 'abcdefghijkl') await produce(setup, `${group}1`);
    one.release(one.open[0] as Delivered);
    await turn(setup);
    await takeSingly(setup, one, 2);
    expect(one.contents()).toEqual(['a:1', 'a:1', 'b:1']);
  });
});

describe('reserved credit', () => {
  const reserving = { seeksQuiet: true, hasReserve: true };

  it('takes the head of a quiet group, and nothing of a busy one', async () => {
    const setup = await subscribed();
    const one = Object.assign(await consumer(setup, 'one', 0), reserving);
    await produce(setup, `${many('a', 9)} b1 b2`);
    expect(one.contents()).toEqual(['b:1']);
  });

  it('is not used while another consumer has credit', async () => {
    const setup = await subscribed();
    const busy = Object.assign(await consumer(setup, 'busy', 0), reserving);
    const free = await consumer(setup, 'free', 2);
    await produce(setup, 'a1 b1 c1');
    expect([free.contents(), busy.contents()]).toEqual([['a:1', 'b:1'], ['c:1']]);
  });

  it('is not used while another consumer is likely to be free much sooner', async () => {
    const setup = await subscribed();
    const hung = Object.assign(await consumer(setup, 'hung', 0), reserving, { busyMilliseconds: 1_000 });
    const other = Object.assign(await consumer(setup, 'other', 0), { busyMilliseconds: 150 });
    await produce(setup, 'a1');
    expect(hung.contents()).toEqual([]);
    other.busyMilliseconds = 600;
    await produce(setup, 'b1');
    expect(hung.contents()).toEqual(['a:1', 'b:1']);
  });

  it('finds a quiet group behind a backlog that it does not keep in memory', async () => {
    const setup = await subscribed({}, { readAheadBytesMax: 100 });
    const one = Object.assign(await consumer(setup, 'one', 0), reserving);
    for (let entry = 0; entry < 20; entry++) await produce(setup, `${many('a', 5)} ${many('b', 5)}`);
    await produce(setup, 'c1');
    expect(one.contents()).toEqual(['c:1']);
    expect(queuesOf(setup)?.readAheadBytes).toBeLessThan(300);
    await takeSingly(setup, one, 201);
    expect(new Set(one.all.map(({ offset }) => offset)).size).toBe(201);
  });

  it('searches no further when too many groups wait to be read', async () => {
    const setup = await subscribed({}, { readAheadBytesMax: 10, searchGroupsMax: 3 });
    Object.assign(await consumer(setup, 'one', 0), reserving);
    for (const group of 'abcdefgh') await produce(setup, many(group, 5));
    expect(queuesOf(setup)?.toRead.length).toBe(3);
  });
});
