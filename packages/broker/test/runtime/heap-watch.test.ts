import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, onTestFinished, test } from 'vitest';
import { HeapWatch } from '../../src/runtime/heap-watch.ts';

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
