import { describe, expect, it } from 'vitest';
import type { SealedGroups } from '../../../../src/contracts/move.ts';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { receipt, replay, settle } from '../../setup.ts';
import type { Delivered, FakeConsumer } from '../dispatch/fake-consumer.ts';
import { MovingTopic } from './moving-topic.ts';

const P1 = { id: 11, epoch: 1 };

/** As proto/README.md says. */
function compareTokens(a: Delivered | undefined, b: Delivered | undefined): number {
  if (a === undefined || b === undefined) throw new Error('a message is missing');
  return (
    a.generation - b.generation || a.routeEpoch - b.routeEpoch || a.epoch - b.epoch || a.counter - b.counter
  );
}

async function settleAll(topic: MovingTopic, ...consumers: readonly FakeConsumer[]): Promise<void> {
  for (const consumer of consumers) consumer.ackAll();
  await topic.pass(10);
}

describe('a group that moves', () => {
  it('goes on with its sequences, and is refused with its old route', async () => {
    const topic = await MovingTopic.create(2);
    const before = topic.route('a');
    receipt(await topic.send('a', [':1', ':2']));
    await topic.move('a', 1 - before.partition);
    expect(receipt(await topic.send('a', [':3'])).firstSequence).toEqual([3]);
    const late = await topic.send('a', [':4'], undefined, before);
    expect(receipt(late).errors).toMatchObject([{ code: 'STALE_ROUTE' }]);
    // The route is not one that nobody uses: it must not be removed.
    expect(topic.at(before.partition).removedRoutes).toEqual([]);
  });

  it('answers a late retry with the receipt of the partition that stored it', async () => {
    const topic = await MovingTopic.create(2);
    const before = topic.route('a');
    const first = receipt(await topic.send('a', [':1'], { ...P1, sequence: 1 }));
    await topic.move('a', 1 - before.partition);
    const again = receipt(await topic.send('a', [':1'], { ...P1, sequence: 1 }));
    expect(again).toMatchObject({
      status: [1],
      firstOffset: first.firstOffset,
      firstSequence: [1],
      elsewhere: [{ run: 0, partition: before.partition }],
    });
    expect(receipt(await topic.send('a', [':2'], { ...P1, sequence: 2 }))).toMatchObject({ status: [0] });
  });

  it('moves with the fences of its producers', async () => {
    const topic = await MovingTopic.create(2);
    const { partition, epoch } = topic.route('a');
    const { clock, partition: opened } = topic.at(partition);
    const groups = [{ name: Buffer.from('a'), routeEpoch: epoch }];
    const opening = { shard: opened.shard.id, producerId: P1.id, epoch: 2, groups };
    const positions = opened.openWriter(opening, clock.time + 1_000);
    await topic.turn();
    expect(await positions).toMatchObject([{ known: true, lastProducerSequence: 0 }]);
    await topic.move('a', 1 - partition);
    const zombie = receipt(await topic.send('a', [':1'], { ...P1, sequence: 1 }));
    expect(zombie.errors).toMatchObject([{ code: 'PRODUCER_FENCED' }]);
  });

  it('is delivered in the new partition only when everything before is settled in the old one', async () => {
    const topic = await MovingTopic.create(2);
    const { partition: from } = topic.route('a');
    await topic.send('a', [':1', ':2']);
    const old = await topic.attach(from, 'old');
    const next = await topic.attach(1 - from, 'next');
    await topic.move('a', 1 - from);
    await topic.send('a', [':3']);
    await topic.pass(1_000);
    expect(next.contents()).toEqual([]);
    const administration = topic.at(1 - from).partition.administration;
    const waits = administration.waitsFor(1 as SubscriptionId, 'a', 9_000);
    await topic.turn();
    expect(await waits).toBe(from);
    expect(old.contents()).toEqual(['a:1', 'a:2']);
    await settleAll(topic, old);
    await topic.pass(1_000);
    expect(next.contents()).toEqual(['a:3']);
  });

  it('keeps its order after a reset, also when it has come back', async () => {
    const topic = await MovingTopic.create(2);
    const { partition: from } = topic.route('a');
    await topic.send('a', [':1']);
    await topic.move('a', 1 - from);
    await topic.send('a', [':2']);
    await topic.move('a', from);
    await topic.send('a', [':3']);
    const consumers = [await topic.attach(0, 'zero'), await topic.attach(1, 'one')];
    const order: string[] = [];
    for (const consumer of consumers) {
      consumer.onDelivered = (messages) => order.push(...messages.map(({ content }) => content));
    }
    const read = async (): Promise<readonly string[]> => {
      order.length = 0;
      order.push(...consumers.flatMap(({ open }) => open.map(({ content }) => content)));
      for (let round = 0; round < 6; round++) {
        await settleAll(topic, ...consumers);
        await topic.pass(1_000);
      }
      return [...order];
    };
    expect(await read()).toEqual(['a:1', 'a:2', 'a:3']);
    await topic.begin(2);
    expect(await read()).toEqual(['a:1', 'a:2', 'a:3']);
    await topic.changeLeader(0);
    await topic.changeLeader(1);
    expect(topic.at(from).partition.state.hash()).toBe(replay(topic.at(from).shard).hash());
  });

  it('has higher tokens after a reset, also in the partition where it was first', async () => {
    const topic = await MovingTopic.create(2);
    const { partition: from } = topic.route('a');
    await topic.send('a', [':1']);
    await topic.move('a', 1 - from);
    await topic.send('a', [':2']);
    const consumers = [await topic.attach(from, 'old'), await topic.attach(1 - from, 'next')];
    for (const generation of [1, 2]) {
      if (generation > 1) await topic.begin(generation);
      for (let round = 0; round < 2; round++) {
        await settleAll(topic, ...consumers);
        await topic.pass(1_000);
      }
    }
    const [old = [], next = []] = consumers.map(({ all }) => all);
    const [first, second, again] = [old[0], next[0], old[1]] as const;
    expect([first, second, again].map((one) => one?.content)).toEqual(['a:1', 'a:2', 'a:1']);
    expect(compareTokens(first, second)).toBeLessThan(0);
    expect(compareTokens(second, again)).toBeLessThan(0);
  });

  it('can be moved again from any step at which the mover died', async () => {
    const topic = await MovingTopic.create(3);
    const { partition: from } = topic.route('a');
    await topic.send('a', [':1'], { ...P1, sequence: 1 });
    const to = (from + 1) % 3;
    await topic.move('a', to, 'seal');
    await topic.move('a', to, 'install');
    await topic.changeLeader(to);
    await topic.move('a', to);
    expect(receipt(await topic.send('a', [':2'], { ...P1, sequence: 2 }))).toMatchObject({
      status: [0],
      firstSequence: [2],
    });
    expect(topic.at(to).partition.groupCount()).toBe(1);
    expect(topic.at(from).partition.groupCount()).toBe(0);
  });

  it('is read by its name in each partition, with every stay there', async () => {
    const topic = await MovingTopic.create(2);
    const { partition: from } = topic.route('a');
    await topic.send('a', [':1']);
    await topic.send('b', [':x']);
    await topic.move('a', 1 - from);
    await topic.move('a', from);
    await topic.send('a', [':2', ':3']);
    const { partition } = topic.at(from);
    const sequences: number[] = [];
    for (let at = partition.lowWatermark; at < partition.highWatermark; ) {
      const range = await partition.read(at, 1, 'a');
      range.runSequences.forEach((first, run) => {
        for (let more = 0; more < (range.runLengths[run] ?? 0); more++) sequences.push(first + more);
      });
      at = range.nextOffset;
    }
    expect(sequences).toEqual([1, 2, 3]);
  });

  it('stays closed while one of two commands that close it is in flight', async () => {
    const topic = await MovingTopic.create(2);
    const { partition: from, epoch } = topic.route('a');
    await topic.send('a', [':1']);
    const { clock, partition, shard } = topic.at(from);
    const seal = (): Promise<SealedGroups> =>
      partition.administration.seal([{ group: 'a', routeEpoch: epoch }], clock.time + 1_000);
    const first = seal();
    await settle();
    shard.refuseWith = 'tooMuchUncommitted';
    await expect(seal()).rejects.toMatchObject({ code: 'OVERLOADED' });
    shard.refuseWith = null;
    expect(receipt(await topic.send('a', [':2'])).errors).toMatchObject([{ code: 'STALE_ROUTE' }]);
    await first;
  });

  it('does not begin in the new partition by a message while it is installed there', async () => {
    const topic = await MovingTopic.create(2);
    const sealed = await topic.seal(0, ['a'], 5);
    const { clock, partition } = topic.at(1);
    const installed = partition.administration.install(20, sealed, clock.time + 1_000);
    await settle();
    // The group lost its route meanwhile, because it had no messages, and has a new one.
    const route = { partition: 1, epoch: 30 };
    const early = await topic.send('a', [':1'], undefined, route);
    expect(receipt(early).errors).toMatchObject([{ code: 'STALE_ROUTE' }]);
    await installed;
    const again = await topic.send('a', [':1'], undefined, route);
    expect(receipt(again)).toMatchObject({ firstSequence: [1], errors: [] });
  });

  it('keeps its route when a named producer asks for its position during the move', async () => {
    const topic = await MovingTopic.create(2);
    const { partition: from, epoch } = topic.route('a');
    await topic.send('a', [':1']);
    // This group leaves no record, so the partition refuses all unknown routes up to its epoch.
    await topic.seal(from, ['unused'], epoch + 1);
    await topic.move('a', 1 - from, 'seal');
    const { clock, partition, removedRoutes } = topic.at(from);
    const groups = [{ name: Buffer.from('a'), routeEpoch: epoch }];
    const opening = { shard: partition.shard.id, producerId: P1.id, epoch: 2, groups };
    const opened = expect(partition.openWriter(opening, clock.time + 1_000)).rejects;
    await topic.turn();
    await opened.toMatchObject({ code: 'STALE_ROUTE' });
    expect(removedRoutes).toEqual([]);
  });
});
