import { expect, test } from 'vitest';
import { ManualClock, REAL_TURNS, settle } from '../../../testkit/test/support/manual-clock.ts';
import type { ApiContext } from '../../src/api/context.ts';
import { watchReadiness } from '../../src/node/readiness.ts';

test('looks again soon after the start, and later four times a second', async () => {
  const clock = new ManualClock(REAL_TURNS);
  const start = clock.now();
  const looks: number[] = [];
  const meta = {
    get isWhole(): boolean {
      return looks.push(clock.now() - start) === 9;
    },
  };
  const ports = { clock, state: { placedTopics: () => [] } } as unknown as ApiContext;
  const page: { notReady: string | null } = { notReady: 'starting' };
  watchReadiness(ports, meta, () => false, page, { info: () => {} });
  do await settle();
  while (clock.step());
  expect(looks).toEqual([0, 4, 12, 28, 60, 124, 252, 502, 752]);
  expect(page.notReady).toBeNull();
});

test('is not ready before the replicas have replayed their logs', async () => {
  const clock = new ManualClock(REAL_TURNS);
  let isReplaying = true;
  const ports = { clock, state: { placedTopics: () => [] } } as unknown as ApiContext;
  const page: { notReady: string | null } = { notReady: 'starting' };
  watchReadiness(ports, { isWhole: true }, () => isReplaying, page, { info: () => {} });
  await settle();
  expect(page.notReady).toBe('replicas of this node replay their logs');
  isReplaying = false;
  clock.step();
  await settle();
  expect(page.notReady).toBeNull();
});
