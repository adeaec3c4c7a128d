import { afterEach, expect, it, vi } from 'vitest';
import { failure, setUp } from './producer/producer-setup.ts';

afterEach(() => void vi.restoreAllMocks());

it.each([
  [false, [['seriatim: no answer from n:1, n:2, n:3, trying again']]],
  [true, []],
])('says once that no node answers, unless it is quiet (%s)', async (quiet, lines) => {
  const written = vi.spyOn(console, 'error').mockImplementation(() => {});
  const { clock, transport, producer } = setUp({ quiet });
  for (const address of ['n:1', 'n:2', 'n:3']) transport.down.add(address);
  const failed = failure(producer.send('t', { group: 'g', value: 'v' }));
  await clock.pass(2_500);
  expect(written).not.toHaveBeenCalled();
  await clock.pass(1_500);
  expect(written.mock.calls).toEqual(lines);
  await clock.until(failed);
  expect(written.mock.calls).toEqual(lines);
});
