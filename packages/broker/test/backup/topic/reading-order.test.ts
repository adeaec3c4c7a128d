import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { readingOrder } from '../../../src/backup/topic/reading-order.ts';
import { StayList } from '../../../src/backup/topic/stay-list.ts';

interface Stored {
  readonly group: string;
  readonly routeEpoch: number;
  readonly sequence: number;
}

/** Five partitions, between which twelve groups move again and again. */
function logsWithMoves(): Stored[][] {
  let seed = 1;
  const below = (end: number): number => {
    seed = (seed * 48_271) % 0x7fff_ffff;
    return seed % end;
  };
  const logs = Array.from({ length: 5 }, (): Stored[] => []);
  const routes = new Map<string, Stored & { readonly partition: number }>();
  for (let time = 1; time <= 1_000; time++) {
    const group = `"g\n${below(12)}`;
    const last = routes.get(group);
    const route = last === undefined || below(4) === 0 ? { partition: below(5), routeEpoch: time } : last;
    const message = { ...route, group, sequence: (last?.sequence ?? 0) + 1 };
    routes.set(group, message);
    logs[message.partition]?.push(message);
  }
  return logs;
}

function useTemporaryDirectory(below = ''): string {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-stays-'));
  vi.stubEnv('TMPDIR', join(directory, below));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
  });
  return directory;
}

it.each([
  { groupsMax: 100, folders: 0 },
  { groupsMax: 8, folders: 1 },
])('keeps the order of each group with $groupsMax groups in memory', async ({ groupsMax, folders }) => {
  const directory = useTemporaryDirectory();
  const logs = logsWithMoves();
  const stays = new StayList(groupsMax);
  for (const [partition, log] of logs.entries()) {
    for (const [offset, { group, routeEpoch }] of log.entries()) {
      stays.add(group, [routeEpoch, partition, offset, offset + 1]);
      await stays.limitMemory();
    }
  }
  const ends = logs.map(({ length }) => length);
  const ranges = await readingOrder(ends, stays.groups());
  const read = ranges.flatMap(({ partition, start, end }) => logs[partition]?.slice(start, end) ?? []);
  expect(read).toHaveLength(1_000);
  const last = new Map<string, number>();
  for (const { group, sequence } of read) {
    expect(sequence).toBe((last.get(group) ?? 0) + 1);
    last.set(group, sequence);
  }
  expect(readdirSync(directory)).toHaveLength(folders);
  await stays.close();
  expect(readdirSync(directory)).toEqual([]);
});

it('refuses partitions that wait for each other', async () => {
  const stays = new StayList();
  stays.add('a', [2, 0, 0, 1]);
  stays.add('b', [1, 0, 1, 2]);
  stays.add('b', [2, 1, 0, 1]);
  stays.add('a', [1, 1, 1, 2]);
  await expect(readingOrder([2, 2], stays.groups())).rejects.toThrow('disagree');
});

it('says what to do if it has no place for its files', async () => {
  useTemporaryDirectory('missing');
  const stays = new StayList(1);
  stays.add('a', [1, 0, 0, 1]);
  await expect(stays.limitMemory()).rejects.toThrow('set TMPDIR');
});
