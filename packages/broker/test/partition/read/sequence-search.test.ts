import { expect, it, vi } from 'vitest';
import type { Offset } from '../../../src/contracts/cluster.ts';
import { newSearch, type SequenceSearch } from '../../../src/contracts/partition.ts';
import { encodeRemoveBefore } from '../../../src/partition/state/command.ts';
import { batch } from '../batches.ts';
import { setUp } from '../setup.ts';

const ENTRIES = 120;
/** The messages that each group has in an entry. */
const COUNTS: Record<string, (entry: number) => number> = {
  busy: (entry) => 1 + (entry % 3),
  old: (entry) => (entry === 2 ? 2 : 0),
  quiet: (entry) => Number([1, 2, 60, 115].includes(entry)),
  young: (entry) => Number(entry > 110 && entry % 3 === 0),
};

/** One read of the segments searches only `span` offsets. */
async function filled(span = 1e9, config: Parameters<typeof setUp>[0] = { tailBytesMax: 1 }) {
  const setup = await setUp(config);
  const { clock, partition, shard, source } = setup;
  shard.leadConfirmed();
  const owners: string[] = [];
  for (let entry = 0; entry < ENTRIES; entry++) {
    const runs = Object.entries(COUNTS)
      .map(([group, count]) => ({ group, values: new Array<string>(count(entry)).fill(group) }))
      .filter(({ values }) => values.length > 0);
    owners.push(...runs.flatMap(({ values }) => values));
    void partition.append(batch(runs), 100_000);
    clock.turn();
    shard.commit();
  }
  const unbounded = source.read.bind(source);
  const read = vi.spyOn(source, 'read').mockImplementation(async (offset, bytesMax, group) => {
    const { nextOffset } = await unbounded(offset, 1, group);
    // No entry has 10 records.
    return nextOffset > offset + span + 10
      ? { entries: [], nextOffset: offset + span }
      : unbounded(offset, bytesMax, group);
  });
  const find = async (group: string, sequence: number, routeEpoch = 1): Promise<SequenceSearch | null> => {
    let search: SequenceSearch | null = newSearch(sequence);
    while (search?.outcome === 'open') search = await partition.search(group, routeEpoch, search);
    return search;
  };
  return { ...setup, owners, read, find };
}

it.each([
  ['in segments', 1e9, { tailBytesMax: 1 }],
  ['in memory', 1e9, {}],
  ['over many answers', 7, { tailBytesMax: 300, scanBytesMax: 1 }],
])('finds sequences %s, also after retention', async (_, span, config) => {
  const { clock, find, owners, shard } = await filled(span, config);
  for (const lowWatermark of [0, 8, 100]) {
    shard.push('command', encodeRemoveBefore({ timestamp: clock.wall, lowWatermark, firstIndex: 0 }));
    shard.commit();
    for (const group of Object.keys(COUNTS)) {
      const offsets = [...owners.keys()].filter((offset) => owners[offset] === group);
      for (let sequence = 1; sequence <= offsets.length + 1; sequence += group === 'busy' ? 5 : 1) {
        const wanted = offsets.slice(sequence - 1).find((offset) => offset >= lowWatermark);
        const search = await find(group, sequence);
        expect(search?.outcome).toBe(wanted === undefined ? 'none' : 'found');
        expect(owners.indexOf(group, search?.low)).toBe(wanted ?? -1);
      }
    }
  }
});

it('finds each sequence of a group that has begun again under the same number', async () => {
  const { clock, find, owners, partition, shard } = await filled();
  for (let entry = 0; entry < 20; entry++) {
    void partition.append(batch([{ group: 'busy', routeEpoch: 2, values: ['a', 'b'] }]), 100_000);
    clock.turn();
    shard.commit();
  }
  for (let at = 0; at < 40; at++)
    expect(await find('busy', at + 1, 2)).toMatchObject({ outcome: 'found', low: owners.length + at });
});

it('reads one entry for the last message', async () => {
  const { find, owners, read } = await filled();
  await find('quiet', 4);
  const last = owners.lastIndexOf('quiet');
  expect(read.mock.calls).toEqual([[last, 1, expect.any(Number), false, last + 1]]);
});

it('does not look at the history before a young group', async () => {
  const { find, owners, read } = await filled();
  expect(await find('young', 1)).toMatchObject({ low: owners.indexOf('young') });
  expect(Math.min(...read.mock.calls.map(([offset]) => offset))).toBeGreaterThan(0.8 * owners.length);
});

it('pauses a search and a read in a long range without messages', async () => {
  const { partition } = await filled(7);
  expect(await partition.search('quiet', 1, newSearch(1))).toMatchObject({ outcome: 'open' });
  expect(await partition.read(20 as Offset, 100, 'quiet')).toMatchObject({ runOffsets: [], nextOffset: 48 });
});

it('gives up for an unknown stay, and at an entry that it can not read', async () => {
  const { find, source } = await filled();
  expect(await find('nobody', 1)).toBeNull();
  source.empty = true;
  expect(await find('quiet', 1)).toBeNull();
});
