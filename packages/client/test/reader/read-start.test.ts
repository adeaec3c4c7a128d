import { expect, it, onTestFinished, vi } from 'vitest';
import { START_CHECKS } from '../../src/reader/read-start.ts';

it('the warning for an invalid "after" names both valid forms of a text', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const results = [3, '3', '7:3', 'undefined:2', -1].map((value) => START_CHECKS.after(value, 'after'));
  expect(results).toEqual([3, 3, { routeEpoch: 7, sequence: 3 }, undefined, undefined]);
  expect(warn.mock.calls.map(([text]) => text)).toEqual([
    expect.stringMatching(/undefined:2. is not a sequence \(.*\) or a position such as '7:3'/),
  ]);
});
