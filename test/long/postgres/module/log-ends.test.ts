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
