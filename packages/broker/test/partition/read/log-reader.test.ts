import { describe, expect, it } from 'vitest';
import { LogReader } from '../../../src/partition/read/log-reader.ts';
import { keyOfGroup } from '../../../src/partition/state/group-key.ts';
import { leading, store } from '../leader/append/appending.ts';

const ANONYMOUS = { id: 0, epoch: 0 };

describe('LogReader', () => {
  it('reads one entry for the head of a group', async () => {
    const setup = await leading({ tailBytesMax: 1 });
    const { clock, partition, source } = setup;
    for (let left = 20; left > 0; left--) await store(setup, [{ group: 'a', values: ['x'] }], ANONYMOUS);
    const key = keyOfGroup(partition.state.names.find(Buffer.from('a'), 0, 1));
    const { entries } = await source.read(5, 1, null);
    source.bytesRead = 0;
    expect(await new LogReader(partition.state, source, clock).head(key, 5)).toMatchObject({ sequence: 6 });
    expect(source.bytesRead).toBe(entries[0]?.data.length);
  });

  it('finds the end as it was when the search by time began', async () => {
    const setup = await leading();
    const { clock, partition, source } = setup;
    await store(setup, [{ group: 'a', values: ['earlier'] }], ANONYMOUS);
    const search = source.offsetAtTime.bind(source);
    source.offsetAtTime = async (time) => {
      const offset = await search(time);
      // The search takes a while, and a message comes in that it does not see.
      clock.wall = time;
      await store(setup, [{ group: 'a', values: ['meanwhile'] }], ANONYMOUS);
      return offset;
    };
    const log = new LogReader(partition.state, source, clock);
    expect(await log.offsetAtTime(clock.wall + 100)).toBe(1);
    expect(partition.highWatermark).toBe(2);
  });
});
