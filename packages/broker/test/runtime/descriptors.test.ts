import { expect, test } from 'vitest';
import { descriptorLimits, openFilesMax } from '../../src/runtime/descriptors.ts';

test('clients leave descriptors to the HTTP port, and both leave some to the node', () => {
  expect(descriptorLimits(256)).toEqual({ client: 112, http: 168, peer: 196, shardFiles: 32 });
  expect(descriptorLimits(20_000)).toEqual({ client: 16_476, http: 16_988, peer: 17_244, shardFiles: 2_500 });
  expect(descriptorLimits(Number.POSITIVE_INFINITY).client).toBe(Number.POSITIVE_INFINITY);
  expect(descriptorLimits(Number.POSITIVE_INFINITY).shardFiles).toBe(1_024);
  expect(openFilesMax()).toBeGreaterThan(0);
});
