import { expect, test } from 'vitest';
import { descriptorLimits, openFilesMax } from '../../src/runtime/descriptors.ts';

test('clients leave descriptors to the HTTP port, and both leave some to the node', () => {
  expect(descriptorLimits(256)).toEqual({ client: 128, http: 192, peer: 224 });
  expect(descriptorLimits(20_000)).toEqual({ client: 18_976, http: 19_488, peer: 19_744 });
  expect(descriptorLimits(Number.POSITIVE_INFINITY).client).toBe(Number.POSITIVE_INFINITY);
  expect(openFilesMax()).toBeGreaterThan(0);
});
