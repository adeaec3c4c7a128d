import type { Shard, ShardHost, ShardId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { ManualClock } from '../../../../testkit/test/support/manual-clock.ts';
import { type FullDiskOptions, FullDiskWatch } from '../../../src/node/disk/full-disk.ts';

test('a node without room for messages hands its shards over and takes none, until there is room', () => {
  const clock = new ManualClock();
  const told: string[] = [];
  const progress = [{ replica: 2, match: 5, active: true }];
  const status = () => ({ role: 'leader', replica: 1, configuration: { voters: [1, 2] }, progress });
  const shard = {
    status,
    decline: (declines: boolean) => told.push(declines ? 'decline' : 'accept'),
    transfer: (to: number) => {
      told.push(`to ${to}`);
      return null;
    },
  } as unknown as Shard;
  const host = { shards: () => [shard] } as unknown as ShardHost;
  const log = { warn: () => told.push('full'), info: () => told.push('room') } as never;
  let room = true;
  const store = { status: () => (room ? 'ok' : 'refuse') };
  const watch = new FullDiskWatch({ host, clock, store, log } as unknown as FullDiskOptions);
  watch.start();
  expect(told.splice(0)).toEqual(['accept']);
  room = false;
  clock.advance(1_000);
  expect(told.splice(0)).toEqual(['full', 'decline', 'to 2']);
  room = true;
  clock.advance(1_000);
  expect(told.splice(0)).toEqual(['room', 'accept']);
  watch.stop();
  clock.advance(10_000);
  expect(told).toEqual([]);
});

test.each([true, false])(
  'a follower that declines counts as short only if it says so: %s',
  async (isFull) => {
    const clock = new ManualClock();
    const progress = [{ replica: 2, active: true, declines: true }];
    const shard = { id: 5, status: () => ({ configuration: { voters: [1, 2], outgoing: [] }, progress }) };
    const watch = new FullDiskWatch({
      clock,
      host: { shards: () => [shard] },
      store: { status: () => 'ok' },
      locate: () => 2,
      hasRoom: async () => !isFull,
    } as unknown as FullDiskOptions);
    watch.start();
    await Promise.resolve();
    clock.advance(1_000);
    expect(watch.hasRoom(5 as ShardId)).toBe(!isFull);
  },
);
