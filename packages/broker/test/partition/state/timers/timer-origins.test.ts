import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { expect, test } from 'vitest';
import {
  producerOrigin,
  readTimers,
  withChanges,
  writeTimers,
} from '../../../../src/partition/state/timers/timer-list.ts';

const message = Buffer.from('m');
const origin = { subscription: 3, generation: 1, first: 4, last: 5, inOrder: true };
const timer = { name: 't', due: 9, message };

test.each([
  ['without an origin', timer, '01017409016d'],
  ['of a producer', { ...timer, origin: producerOrigin(2) }, '01000002017409016d'],
  ['of a handler', { ...timer, origin }, '01000301040501017409016d'],
  ['that has fired', { ...timer, origin, fired: { sequence: 6, offset: 7 } }, '010003010405030607017409016d'],
])('a timer %s keeps its bytes', (_kind, value, hex) => {
  const writer = new ByteWriter(32);
  writeTimers(writer, [value]);
  expect(Buffer.from(writer.view()).toString('hex')).toBe(hex);
  expect(readTimers(new ByteReader(Buffer.from(hex, 'hex')))).toEqual([value]);
});

test('a timer that fires keeps its message, and its place among equal times', () => {
  const timers = [{ ...timer, origin }, timer];
  const fired = { sequence: 6, offset: 7 };
  const change = { ...timer, message: Buffer.alloc(0), origin, fired };
  expect(withChanges(timers, [change])).toEqual([{ ...timer, origin, fired }, timer]);
});
