import { expect, test } from 'vitest';
import { descriptorLimits, openFilesMax, shardFilesMax } from '../../src/runtime/descriptors.ts';

test('clients leave descriptors to the HTTP port, and both leave some to the node', () => {
  expect(descriptorLimits(256)).toEqual({ client: 128, http: 176, peer: 200 });
  expect(descriptorLimits(1_024)).toEqual({ client: 512, http: 704, peer: 800 });
  expect(descriptorLimits(4_096)).toEqual({ client: 3_072, http: 3_328, peer: 3_456 });
  expect(descriptorLimits(20_000)).toEqual({ client: 18_976, http: 19_232, peer: 19_360 });
  expect(descriptorLimits(Number.POSITIVE_INFINITY).client).toBe(Number.POSITIVE_INFINITY);
  expect(openFilesMax()).toBeGreaterThan(0);
});

test.each([
  [256, 7_168, 32],
  [1_024, 7_168, 128],
  [8_192, 7_168, 512],
  [20_000, 7_168, 2_500],
  [20_000, 18_000, 1_488],
  [20_000, 100_000, 512],
  [Number.POSITIVE_INFINITY, 7_168, 1_024],
])('of %d descriptors, the shards get none that %d connections may need', (limit, connections, files) => {
  expect(shardFilesMax(limit, connections)).toBe(files);
});
