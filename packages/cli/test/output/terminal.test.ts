import { expect, it } from 'vitest';
import { note } from '../../src/output/terminal.ts';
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
