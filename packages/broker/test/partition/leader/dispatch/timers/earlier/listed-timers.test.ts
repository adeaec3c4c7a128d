import { ByteWriter } from '@seriatim/bytes';
import { encodeStoredState, STEP_HEADER } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { field } from '../../../../../../../protocol/test/request-bytes.ts';
import {
  isListed,
  settingSequence,
} from '../../../../../../src/partition/leader/dispatch/timers/earlier/listed-timers.ts';
import type { Fired } from '../../../../../../src/partition/read/timer-events.ts';
import { writeFired } from '../../../../../../src/partition/state/timers/fired-message.ts';

/** The fired message of a timer without an origin, which was set with these headers. */
function fired(headers: Record<string, string>): Fired {
  const fields = Object.entries(headers).map(([name, value]) =>
    field(0x2a, Buffer.concat([field(0x0a, name), field(0x12, value)])),
  );
  const writer = new ByteWriter(256);
  const message = Buffer.concat([field(0x12, 'late'), ...fields]);
  writeFired(writer, Buffer.from('a'), { name: 't', due: 9, message, origin: undefined });
  return { type: 'fired', sequence: 8, name: 't', origin: undefined, message: Buffer.from(writer.view()) };
}

it.each([
  [{ trace: 'x', [STEP_HEADER]: 'billing:7' }, 7],
  [{ [STEP_HEADER]: 'shipping:7' }, null],
  [{ [STEP_HEADER]: 'billing:7', trace: 'x' }, null],
  [{}, null],
])('finds the step of this subscription that has set a timer with the headers %j', (headers, sequence) => {
  expect(settingSequence(fired(headers), 'billing')).toBe(sequence);
});

it('finds a timer in the list beside the state, unless a later step has set it again', () => {
  const stored = encodeStoredState({
    state: Buffer.from('s'),
    timers: [{ name: 't', sequence: 7, dueMs: 9 }],
  });
  expect([isListed(stored, 't', 7), isListed(stored, 't', 6), isListed(stored, 'u', 7)]).toEqual([
    true,
    false,
    false,
  ]);
});
