import { expect, test } from 'vitest';
import { runningTimeout } from '../../src/runtime/running-timeout.ts';

test('a timeout does not run out while the process stands still', async () => {
  const order: string[] = [];
  const over = new Promise<void>((resolve) => {
    runningTimeout(20, () => {
      order.push('timeout');
      resolve();
    });
  });
  const stalledUntil = performance.now() + 100;
  while (performance.now() < stalledUntil);
  setImmediate(() => order.push('what came meanwhile'));
  await over;
  expect(order).toEqual(['what came meanwhile', 'timeout']);
});
