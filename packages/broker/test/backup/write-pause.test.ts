import { expect, it } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { WritePause } from '../../src/backup/write-pause.ts';

it('takes 250 ms at most, and a fifth of the time, however often it is asked for', async () => {
  const clock = new ManualClock();
  const pause = new WritePause(clock);
  const lengths = new Map<Promise<void> | null, number>();
  for (let time = 0; time < 2_500; time += 10) {
    pause.begin();
    lengths.set(pause.current, (lengths.get(pause.current) ?? 0) + 10);
    clock.advance(10);
  }
  expect([...lengths.values()]).toEqual([250, 2_000, 250]);
  await Promise.all(lengths.keys());
});
