import { describe, expect, it } from 'vitest';
import { MANUAL_TURNS, ManualClock, settle } from '../../testkit/test/support/manual-clock.ts';
import { Checkpoints } from '../src/checkpoints.ts';
import type { ImageOffer } from '../src/image-codec.ts';
import { ImageReceiver, type ImageReceiverHost } from '../src/image-receiver.ts';
import type { LogStore, NodeId, ShardId } from '../src/ports.ts';
import type { ShardRunner } from '../src/shard-runner.ts';

/** Three shards whose images of two chunks are due. Each slice has time for one chunk. */
function setUp(isPaced: boolean, writeMilliseconds = 0) {
  const clock = new ManualClock(MANUAL_TURNS);
  const waiting: (() => void)[] = [];
  const charged: number[] = [];
  const slices = {
    isPaced,
    over: true,
    next: () => new Promise<void>((resolve) => waiting.push(resolve)),
    charge: (milliseconds: number) => void charged.push(milliseconds),
  };
  /** The shard of each chunk that was written. */
  const written: number[] = [];
  const toldPaced: unknown[] = [];
  const complete = new Set<ShardId>();
  const store: Pick<LogStore, 'checkpoint' | 'checkpointDue' | 'isShortOfSpace'> = {
    isShortOfSpace: () => false,
    checkpointDue: (shard) => !complete.has(shard),
    async checkpoint(shard, _replica, _meta, chunks, isPacedNow) {
      for await (const _ of chunks) {
        written.push(shard);
        toldPaced.push(isPacedNow?.());
        clock.time += writeMilliseconds;
      }
      complete.add(shard);
    },
  };
  const checkpoints = new Checkpoints(clock, store as LogStore, () => expect.fail('a fault'), slices);
  const spec = { stateMachine: { image: () => [Buffer.of(1), Buffer.of(2)] } };
  const status = () => ({ commit: 1, term: 1 });
  const runners = [1, 2, 3].map((id) => ({ id, spec, status, closed: false, appliedMeta: { index: 1 } }));
  const runner = (id: number) => runners[id - 1] as unknown as ShardRunner;
  const review = async (): Promise<void> => {
    for (const { id } of runners) checkpoints.review(runner(id));
    await settle();
  };
  const giveSlices = async (count: number): Promise<void> => {
    for (let left = count; left > 0; left--) {
      waiting.shift()?.();
      await settle();
    }
  };
  const receiver = new ImageReceiver({
    clock,
    checkpoints,
    find: runner,
    transport: { send: () => true },
    store: { ...store, receiveImage: () => ({ abort: async () => {} }) },
  } as unknown as ImageReceiverHost);
  const offer = (shard: number): void =>
    receiver.offer(1 as NodeId, { shard, transfer: 7, term: 1, meta: { index: 50 } } as ImageOffer);
  const seen = { charged, complete, toldPaced, written };
  return { checkpoints, clock, giveSlices, offer, receiver, review, runner, slices, store, ...seen };
}

describe('images that are due', () => {
  it('are written one after the other, a slice at a time, while background work is paced', async () => {
    const { giveSlices, review, written } = setUp(true);
    await review();
    await review();
    expect(written).toEqual([1]);
    await giveSlices(2);
    expect(written).toEqual([1, 1, 2]);
    await giveSlices(4);
    expect(written).toEqual([1, 1, 2, 2, 3, 3]);
  });

  it('rest for the time of their writes too, and ask the store for short syncs', async () => {
    const { charged, giveSlices, review, slices, toldPaced } = setUp(true, 3);
    await review();
    slices.isPaced = false;
    await giveSlices(1);
    expect(charged).toEqual([3]);
    expect(toldPaced.slice(0, 2)).toEqual([true, false]);
  });

  it('are written together and without a rest otherwise', async () => {
    const { review, written } = setUp(false);
    await review();
    expect(written).toEqual([1, 2, 3, 1, 2, 3]);
  });

  const causes = ['the pacing ends', 'the store is short of space', 'they have waited for 30 s'];
  it.each(causes)('hurry when %s', async (cause) => {
    const { clock, complete, giveSlices, review, slices, store } = setUp(true);
    await review();
    clock.advance(29_999);
    await review();
    expect(complete.size).toBe(0);
    if (cause === 'the pacing ends') slices.isPaced = false;
    else if (cause === 'the store is short of space') store.isShortOfSpace = () => true;
    else clock.advance(1);
    await review();
    await giveSlices(1);
    expect(complete.size).toBe(3);
  });

  it('are left out if the stored image has come into use while they waited', async () => {
    const { checkpoints, giveSlices, review, written } = setUp(true);
    await review();
    checkpoints.hold(2 as ShardId);
    await giveSlices(6);
    expect(written).toEqual([1, 1, 3, 3]);
  });

  it('do not delay an image that another replica needs', async () => {
    const { checkpoints, giveSlices, review, runner, written } = setUp(true);
    await review();
    await checkpoints.run(runner(3));
    await giveSlices(6);
    expect(written).toEqual([1, 3, 3, 1, 2, 2]);
  });

  it('count the time in which the stored image was in use as waiting', async () => {
    const { checkpoints, clock, complete, giveSlices, review } = setUp(true);
    await review();
    checkpoints.hold(2 as ShardId);
    await giveSlices(6);
    clock.advance(30_000);
    checkpoints.release(2 as ShardId);
    await review();
    expect([...complete]).toEqual([1, 3, 2]);
  });

  it.each(['send', 'receive'])('stop resting when the replica has to %s an image', async (task) => {
    const { checkpoints, complete, giveSlices, offer, review, runner, toldPaced } = setUp(true);
    await review();
    if (task === 'send') void checkpoints.run(runner(1));
    else offer(1);
    await giveSlices(1);
    expect([...complete]).toEqual([1]);
    expect(toldPaced).toEqual([true, false, true]);
  });

  it('rest again after one that somebody waited for', async () => {
    const { checkpoints, complete, giveSlices, review, runner, toldPaced } = setUp(true);
    await review();
    checkpoints.hurry(runner(1));
    await giveSlices(5);
    checkpoints.hurry(runner(1));
    complete.clear();
    await review();
    expect(toldPaced).toEqual([true, false, true, true, true, true, true]);
  });

  it('leave the queue and do not rest if a transfer was interrupted for them', async () => {
    const { complete, offer, receiver, review, written } = setUp(true);
    await review();
    offer(3);
    receiver.tick();
    await settle();
    expect(written).toEqual([1, 3, 3]);
    expect([...complete]).toEqual([3]);
  });

  it("can't be hurried while the stored image is in use", async () => {
    const { checkpoints, runner, written } = setUp(true);
    checkpoints.hold(2 as ShardId);
    checkpoints.hurry(runner(2));
    await settle();
    expect(written).toEqual([]);
  });
});
