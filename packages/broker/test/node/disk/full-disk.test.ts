import type { Shard, ShardHost, ShardId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { ManualClock } from '../../../../testkit/test/support/manual-clock.ts';
import { DISK_LEVELS, diskLevel } from '../../../src/node/disk/disk-level.ts';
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
  const watch = new FullDiskWatch({ host, clock, store, log, peers: () => [] } as unknown as FullDiskOptions);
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
      diskLevel: () => DISK_LEVELS.producers,
      peers: () => [2],
      askSpace: async () => ({ diskLevel: isFull ? DISK_LEVELS.steps : DISK_LEVELS.producers }),
    } as unknown as FullDiskOptions);
    watch.start();
    await Promise.resolve();
    clock.advance(1_000);
    expect(watch.hasRoom(5 as ShardId)).toBe(!isFull);
  },
);

test.each([
  ['ok', 1_024, 'all'],
  ['ok', 1_023, 'producers'],
  ['refuse', 224, 'backlog'],
  ['refuse', 223, 'steps'],
  ['stop', 64, 'copies'],
  ['stop', 63, 'commands'],
] as const)('a disk with the status %s and %d free bytes has space for %s', (status, freeBytes, name) => {
  const store = { status: () => status, space: () => ({ freeBytes, segmentBytes: 0 }) } as never;
  expect(diskLevel(store, { produceBytesMin: 512, runBytesMin: 128 })).toBe(DISK_LEVELS[name]);
});

test.each([
  [10_512, 'all'],
  [10_511, 'producers'],
] as const)('a large node keeps a tenth of what it stores: %d free bytes are for %s', (freeBytes, name) => {
  const store = { status: () => 'ok', space: () => ({ freeBytes, segmentBytes: 100_000 }) } as never;
  expect(diskLevel(store, { produceBytesMin: 512, runBytesMin: 128 })).toBe(DISK_LEVELS[name]);
});

const SHARD = 5 as ShardId;

/** A leader with space, and two followers. */
async function withFollowers(...names: string[]) {
  const clock = new ManualClock();
  const progress = names.map((name, at) => ({ replica: at + 2, active: name !== 'down', declines: true }));
  const shard = {
    id: SHARD,
    status: () => ({ configuration: { voters: [1, 2, 3], outgoing: [] }, progress }),
  };
  const watch = new FullDiskWatch({
    clock,
    host: { shards: () => [shard] },
    store: { status: () => 'ok' },
    locate: (_shard: ShardId, replica: number) => replica,
    runBytesMin: 12_800,
    diskLevel: () => DISK_LEVELS.producers,
    peers: () => [2, 3],
    askSpace: async (node: number) => ({ diskLevel: DISK_LEVELS[names[node - 2]] }),
  } as unknown as FullDiskOptions);
  watch.start();
  await Promise.resolve();
  clock.advance(1_000);
  return { clock, watch };
}

test.each([
  ['backlog', 'commands', [true, true, true]],
  ['backlog', 'down', [true, true, true]],
  ['steps', 'steps', [false, true, true]],
  ['copies', 'down', [false, false, true]],
  ['commands', 'commands', [false, false, false]],
])('a leader writes only what a majority has space for: %s and %s', async (first, second, expected) => {
  const { watch } = await withFollowers(first, second);
  expect(watch.hasRoom(SHARD)).toBe(false);
  expect([watch.takesBacklog(SHARD), watch.hasReserve(SHARD), watch.claimCopy(SHARD, 1)]).toEqual(expected);
});

test('copies below the lower limit get a few bytes a second, which they can not save up', async () => {
  const { clock, watch } = await withFollowers('copies', 'copies');
  const claims = [];
  for (let second = 0; second < 4; second++) {
    claims.push(watch.claimCopy(SHARD, 300));
    clock.advance(1_000);
  }
  expect(claims).toEqual([true, false, false, true]);
});

test('space is low while it is low on any running node with a replica', async () => {
  const clock = new ManualClock();
  const progress = [{ replica: 2 }, { replica: 3, learner: true }];
  const shard = { id: SHARD, status: () => ({ progress }) };
  type Disk = keyof typeof DISK_LEVELS | 'down' | 'slow' | 'no level';
  let disks: Disk[] = [];
  const watch = new FullDiskWatch({
    clock,
    host: { shards: () => [shard], get: () => shard },
    store: { status: () => 'ok' },
    locate: (_shard: ShardId, replica: number) => replica,
    diskLevel: () => DISK_LEVELS[disks[0]] ?? DISK_LEVELS.all,
    peers: () => [2, 3, 4].filter((node) => disks[node - 1] !== 'down'),
    askSpace: async (node: number) => {
      if (disks[node - 1] === 'slow') throw new Error('no answer');
      return { diskLevel: DISK_LEVELS[disks[node - 1]] };
    },
  } as unknown as FullDiskOptions);
  const isLowWith = async (...next: Disk[]): Promise<boolean> => {
    disks = next;
    clock.advance(1_000);
    await Promise.resolve();
    return watch.isSpaceLow(SHARD);
  };
  watch.start();
  expect(await isLowWith('all', 'all', 'no level', 'commands')).toBe(false);
  expect(await isLowWith('producers', 'all', 'all', 'all')).toBe(true);
  expect(await isLowWith('all', 'all', 'producers', 'all')).toBe(true);
  expect(await isLowWith('all', 'producers', 'all', 'all')).toBe(true);
  expect(watch.hasRoom(SHARD)).toBe(true);
  expect(await isLowWith('all', 'slow', 'all', 'all')).toBe(true);
  expect(await isLowWith('all', 'down', 'all', 'all')).toBe(false);
});
