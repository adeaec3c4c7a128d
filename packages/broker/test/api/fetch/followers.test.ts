import { expect, it } from 'vitest';
import { ManualClock } from '../../../../testkit/test/support/manual-clock.ts';
import type { ApiContext } from '../../../src/api/context.ts';
import { Followers } from '../../../src/api/fetch/followers.ts';
import { GROUP_READS_MAX, PARTITION_READS_MAX } from '../../../src/api/fetch/read-lines.ts';
import { type ChangesQuestion, passesFilter } from '../../../src/contracts/changes.ts';
import { peek, settle } from '../../partition/setup.ts';

/** A node whose partitions are all led by another node. */
function remote() {
  const followers = new Followers({
    node: 1,
    leaders: { leader: () => ({ node: 2 }) },
  } as unknown as ApiContext);
  const running: (() => void)[] = [];
  const stalled = () => new Promise<void>((_, reject) => running.push(() => reject(new Error('refused'))));
  const read = (shard: number, call: () => Promise<unknown> = stalled, stop = new AbortController()) =>
    followers.inTurn(shard as never, call, stop.signal);
  const readMany = (count: number, shards: number) =>
    Promise.allSettled(Array.from({ length: count }, (_, at) => read(at % shards)));
  return { running, read, readMany };
}

it('readers that wake together leave calls to their leader for others', async () => {
  const { running, readMany } = remote();
  const reads = readMany(10_000, 8);
  for (let left = 10_000; left > 0; left -= GROUP_READS_MAX) {
    await settle();
    expect(running).toHaveLength(Math.min(left, GROUP_READS_MAX));
    for (const end of running.splice(0)) end();
  }
  expect(await reads).toHaveLength(10_000);
});

it('a stalled partition holds up no reader of another one', async () => {
  const { running, read, readMany } = remote();
  void readMany(1_000, 1);
  const healthy = peek(read(9, async () => 'answer'));
  await settle();
  expect([healthy.value, running.length]).toEqual(['answer', PARTITION_READS_MAX]);
});

it('a healthy partition gets the first free call from many stalled ones, and keeps it', async () => {
  const { running, read, readMany } = remote();
  void readMany(1_000, 8);
  const healthy = peek(Promise.all([1, 2, 3].map((answer) => read(9, async () => answer))));
  running[0]?.();
  for (let turn = 0; turn < 10; turn++) await settle();
  expect(healthy.value).toEqual([1, 2, 3]);
});

it('a reader that has left makes no call', async () => {
  const { running, read, readMany } = remote();
  void readMany(GROUP_READS_MAX, 8);
  const stop = new AbortController();
  const left = peek(read(0, undefined, stop));
  stop.abort();
  await settle();
  expect(left.value).toBeNull();
  for (const end of running.splice(0)) end();
  await settle();
  expect(running).toEqual([]);
});

it('a node stops asking for groups once half of the followed ones have no reader', async () => {
  const open: { filter: Uint8Array; answer: () => void }[] = [];
  const changes = ({ filter }: ChangesQuestion) =>
    new Promise((resolve) => open.push({ filter, answer: () => resolve({ index: 1, hashes: [] }) }));
  const followers = new Followers({
    node: 1,
    clock: new ManualClock(),
    leaders: { leader: () => ({ node: 1, term: 1 }) },
    partitions: { get: () => ({ changes }) },
  } as unknown as ApiContext);
  const watches = ['a', 'b', 'c', 'd'].map((group) =>
    followers.watch({ group, shard: 7 as never, topic: null }, new AbortController().signal),
  );
  const nextFilter = async (): Promise<boolean[]> => {
    open.pop()?.answer();
    for (let turn = 0; turn < 5; turn++) await settle();
    return watches.map(({ hash }) => passesFilter(open[0]?.filter ?? new Uint8Array(0), hash));
  };
  expect(await nextFilter()).toEqual([true, true, true, true]);
  for (const watch of watches.slice(0, 2)) watch.close();
  expect(await nextFilter()).toEqual([false, false, true, true]);
});
