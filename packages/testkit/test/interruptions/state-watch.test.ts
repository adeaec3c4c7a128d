import { PartitionState } from '@seriatim/broker/internal';
import { expect, test } from 'vitest';
import { watchState } from '../../src/interruptions/state-watch.ts';

test('reads count from when the end listeners have run, also those of a table that was kept', () => {
  const reads: string[] = [];
  const term = {
    ended: false,
    end(): void {
      if (term.ended) return;
      term.ended = true;
      term.end();
      expect(state.nextOffset).toBe(0);
    },
  };
  const real = new PartitionState({ tailBytesMax: 1_024, now: () => 0 });
  const state = watchState(real, term, ({ details }) => reads.push(details));
  const { names } = state;
  term.end();
  expect([real.nextOffset, reads]).toEqual([0, []]);
  expect([state.lowWatermark, names.size]).toEqual([0, 0]);
  expect(reads).toEqual([expect.stringContaining('"lowWatermark"'), expect.stringContaining('"size"')]);
});
