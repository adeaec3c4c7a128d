import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, onTestFinished, test } from 'vitest';
import { HeapWatch, oldGenerationBytesMax } from '../../src/runtime/heap-watch.ts';

test('the heap is measured after a full collection', async () => {
  setFlagsFromString('--expose-gc');
  const collect: () => void = runInNewContext('gc');
  setFlagsFromString('--no-expose-gc');
  const watch = new HeapWatch();
  onTestFinished(() => watch.stop());
  expect(watch.usedPart).toBe(0);
  collect();
  await expect.poll(() => watch.usedPart).toBeGreaterThan(0);
  expect(watch.usedPart).toBeLessThan(1);
});

test.each([
  [448, ['--max-semi-space-size=64'], 256],
  [112, ['--max_old_space_size=64'], 64],
  [320, ['--max-old-space-size=64 --max-semi-space-size=64', '--max-old-space-size=128'], 128],
  [512, ['--initial-old-space-size=256'], 500],
])('the young generation is no part of a heap of %i MiB with %j', (heap, options, old) => {
  expect(oldGenerationBytesMax(heap * 2 ** 20, options) / 2 ** 20).toBe(old);
});
