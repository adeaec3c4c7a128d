import { describe, expect, it } from 'vitest';
import { LogReader } from '../../../src/partition/read/log-reader.ts';
import { leading, store } from '../leader/append/appending.ts';

const ANONYMOUS = { id: 0, epoch: 0 };

describe('LogReader', () => {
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
