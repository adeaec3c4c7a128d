import { afterEach, expect, it, vi } from 'vitest';
import { emitWarning, writeLine } from '../../src/contracts/standard-error.ts';

const TEXT = 'grüß\u001b[31m\u009b\u202e\nnext';
const ESCAPED = 'grüß\\u001b[31m\\u009b\\u202e\\u000anext';

afterEach(() => void vi.restoreAllMocks());

it('escapes the control characters of a line', () => {
  const write = vi.spyOn(console, 'error').mockImplementation(() => {});
  writeLine(TEXT);
  expect(write.mock.calls).toEqual([[ESCAPED]]);
});

it('escapes the control characters of a warning', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  emitWarning(TEXT, 'SeriatimWarning');
  expect(warn.mock.calls).toEqual([[ESCAPED, 'SeriatimWarning']]);
});
