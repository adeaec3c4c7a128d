import { expect, it, onTestFinished, vi } from 'vitest';
import { note, Progress } from '../../src/output/terminal.ts';
import { Sink } from '../sink.ts';

const TEXT = 'The topic stays as it is. To change it: npx seriatim topic alter t --partitions 3';

function noted(terminal: { readonly columns?: number }): string {
  const stderr = Object.assign(new Sink(), terminal);
  note({ stdout: new Sink(), stderr, env: {} }, TEXT);
  return stderr.text;
}

it('breaks a long note between words, but keeps a command whole', () => {
  expect(noted({ columns: 20 })).toBe(
    'The topic stays as\nit is. To change it:\n  npx seriatim topic alter t --partitions 3\n',
  );
});

it('leaves a note as it is if it fits, or goes to a pipe', () => {
  expect([noted({ columns: 100 }), noted({})]).toEqual([`${TEXT}\n`, `${TEXT}\n`]);
});

it('escapes control characters in a note and in the progress, also in a pipe', () => {
  const terminal = { stdout: new Sink(), stderr: new Sink(), env: {} };
  note(terminal, 'a\u001b[31m\r\u009b\nb');
  const progress = new Progress(terminal);
  const later = vi.spyOn(performance, 'now').mockReturnValue(Number.MAX_SAFE_INTEGER);
  onTestFinished(() => later.mockRestore());
  progress.show(() => 'c\u001b[2J');
  expect(terminal.stderr.text).toBe('a\\u001b[31m\\u000d\\u009b\nb\nc\\u001b[2J\n');
});
