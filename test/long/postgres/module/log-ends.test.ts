import type { Cluster } from '@seriatim/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { LogEnds } from '../../../../packages/postgres/src/relay/log-ends.ts';

it('gives an incomplete answer while it asks again, but none that is too old', async () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  let asked = 0;
  const get = async () => ({ partitions: [{ highWatermark: ++asked }, { silent: true }] });
  const ends = new LogEnds(
    { admin: { topics: { get } } } as unknown as Cluster,
    new AbortController().signal,
  );
  const seen = [];
  for (const time of [0, 6_000, 7_000, 67_000]) {
    now.mockReturnValue(time);
    seen.push((await ends.of('orders'))[0]);
    await new Promise(setImmediate);
  }
  expect(seen).toEqual([1, 1, 2, 3]);
});

it('keeps an incomplete answer if its renewal fails, until it is too old', async () => {
  const now = vi.spyOn(performance, 'now');
  onTestFinished(() => now.mockRestore());
  const get = vi.fn().mockRejectedValue(new Error('no answer'));
  get.mockResolvedValueOnce({ partitions: [{ highWatermark: 1 }, { silent: true }] });
  get.mockResolvedValueOnce({ partitions: [{ silent: true }, { highWatermark: 7 }] });
  const ends = new LogEnds(
    { admin: { topics: { get } } } as unknown as Cluster,
    new AbortController().signal,
  );
  const seen = [];
  for (const time of [0, 6_000, 12_000, 13_000, 61_000]) {
    now.mockReturnValue(time);
    seen.push((await ends.of('orders')).join());
    await new Promise(setImmediate);
  }
  expect(seen).toEqual(['1,', '1,', '1,7', '1,7', '']);
  expect(get).toHaveBeenCalledTimes(4);
});
