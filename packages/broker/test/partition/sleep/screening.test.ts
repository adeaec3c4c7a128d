import { MemoryIndexStore } from '@seriatim/storage';
import { describe, expect, it } from 'vitest';
import type { TopicId } from '../../../src/contracts/cluster.ts';
import { NameFilters } from '../../../src/partition/sleep/name-filter.ts';
import { keysOf } from '../../../src/partition/sleep/record-search.ts';
import { SleepIndex } from '../../../src/partition/sleep/sleep-index.ts';
import { batch } from '../batches.ts';
import type { Setup } from '../setup.ts';
import { answered, deadline, pass, replica, send, sleep, withGroups } from './sleeping.ts';

/** The letters of `names` that pass. */
function screen({ partition }: Setup, names: string): string {
  const list = [...names].map((name) => Buffer.from(name));
  return [...(partition.screenGroups(list, 0) ?? [])]
    .map((at) => names[at])
    .sort()
    .join('');
}

describe('screening', () => {
  it('lets only the groups pass that sleep or are in memory, while they change', async () => {
    const setup = await withGroups('ab');
    await sleep(setup);
    await send(setup, { group: 'c', routeEpoch: 99 });
    expect(screen(setup, 'abcdz')).toBe('abc');
    await pass(setup, 200);
    await send(setup, { group: 'd', routeEpoch: 99 });
    await send(setup, { group: 'a' });
    expect(screen(setup, 'abcdz')).toBe('abcd');
    await sleep(setup);
    expect(screen(setup, 'abcdz')).toBe('abcd');
  });

  it('knows the groups of an image, and reads no bucket for them', async () => {
    const indexStore = new MemoryIndexStore();
    const leader = await withGroups('ab', { indexStore });
    await sleep(leader);
    await send(leader, { group: 'c', routeEpoch: 99 });
    const { clock, partition, shard } = leader;
    const setup = await replica({ indexStore });
    setup.clock.wall = clock.wall;
    Object.assign(setup.shard, { log: [...shard.log], committed: shard.committed, term: shard.term });
    const prefixes: string[] = [];
    const read = indexStore.read.bind(indexStore);
    indexStore.read = (asked) => {
      prefixes.push(...asked);
      return read(asked);
    };
    setup.partition.state.restore([...partition.state.image()]);
    expect(screen(setup, 'abcz')).toBe('abcz');
    await pass(setup, 500);
    expect(screen(setup, 'abcz')).toBe('abc');
    expect(prefixes.map((prefix) => prefix.split('/')[2])).toEqual(['head', 'names']);
  });

  it('knows each group in memory while thousands of others come and go', async () => {
    const setup = await withGroups('a');
    await sleep(setup);
    const { partition } = setup;
    let round = 0;
    for (const size of [1_500, 10, 1_500, 10]) {
      const groups = Array.from({ length: size }, (_, at) => `${round}-${at}`);
      const names = groups.map((group) => Buffer.from(group));
      expect(partition.screenGroups(names, 0)).toEqual([]);
      const routeEpoch = 10 + round++;
      const runs = groups.map((group) => ({ group, routeEpoch, values: [':x'] }));
      await answered(setup, partition.append(batch(runs), deadline(setup)));
      expect(partition.screenGroups(names, 0)).toHaveLength(size);
      await pass(setup, 200);
      expect(partition.screenGroups(names, 0)).toHaveLength(size);
      await sleep(setup);
    }
  });

  it('gives no answer at a replica that is behind', async () => {
    expect((await replica()).partition.screenGroups([Buffer.from('a')], 5)).toBeNull();
  });

  it('forgets the names of tables that retention has removed, and keeps all others', async () => {
    const setup = await replica();
    const nameFilters = new NameFilters();
    const state = { firstIndex: 0 };
    const options = { clock: setup.clock, config: { indexTableCommandsMax: 2 }, shardId: 1, topic: 1 };
    const more = { indexStore: new MemoryIndexStore(), nameFilters, partitionCount: () => 1, state };
    const index = new SleepIndex({ ...options, ...more } as never, 0);
    const names = [...'abcde'].map((name) => Buffer.from(name));
    for (const [at, data] of names.entries()) {
      const records = [{ group: at, nameStart: 0, nameEnd: 1 }];
      index.add({ index: at + 1, previous: at, data, records } as never);
    }
    await index.store();
    state.firstIndex = 3;
    index.trim();
    await pass(setup, 500);
    const other = nameFilters.open(1 as TopicId, 'asleep');
    for (const { bucket } of keysOf(names)) for (let key = 1; key < 50; key++) other.add(bucket, key << 8);
    expect(index.candidates(keysOf(names))).toEqual([2, 3, 4]);
  });
});
