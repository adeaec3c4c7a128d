import { expect, test } from 'vitest';
import { checkCalls } from '../../src/calls/call-checker.ts';
import {
  type CallAttempt,
  type CallHistory,
  type CallIntervention,
  forgetSince,
} from '../../src/calls/call-history.ts';

const WINDOW = 1_000;
const REQUEST = { group: 'g', id: 'pay', value: '10' };

const receipt = (offset: number, routeEpoch = 1) => ({
  partition: 0,
  offset,
  sequence: offset + 1,
  routeEpoch,
});
const copy = (offset: number, at: number) => ({ ...REQUEST, ...receipt(offset), from: at, until: at });
const effect = (offset: number, at: number, reply?: string) => ({ partition: 0, offset, at, reply });
const attempt = (at: number, more: Partial<CallAttempt>): CallAttempt => ({
  ...REQUEST,
  from: at,
  until: at + 5,
  ...more,
});
const operator = (type: CallIntervention['type'], at: number, more: Partial<CallIntervention> = {}) => ({
  interventions: [{ type, group: 'g', from: at, until: at + 1, isConfirmed: true, ...more }],
});

const FIRST = attempt(0, { receipt: receipt(0), duplicate: false, reply: 'first' });
const SOUND: CallHistory = {
  windowMilliseconds: WINDOW,
  attempts: [FIRST],
  stored: [copy(0, 1)],
  effects: [effect(0, 2, 'first')],
  interventions: [],
};

const repeat = (more: Partial<CallAttempt>, at = 100) => ({ attempts: [FIRST, attempt(at, more)] });
const storedAgain = (at: number) => ({
  stored: [copy(0, 1), copy(1, at)],
  effects: [effect(0, 2, 'first'), effect(1, at + 1, 'second')],
});
const REPLAYED = { effects: [effect(0, 2, 'first'), effect(0, 60, 'again')] };
/** The first step comes long after the window. */
const PARKED = { attempts: [attempt(0, {})], effects: [effect(0, 9 * WINDOW, 'first')] };

test.each<[string, Partial<CallHistory>]>([
  [
    'a repeat with the first receipt and reply',
    repeat({ receipt: receipt(0), duplicate: true, reply: 'first' }),
  ],
  ['a caller that crashed', { attempts: [attempt(0, { until: Number.POSITIVE_INFINITY })] }],
  ['a refusal of another value', repeat({ value: '20', code: 'ID_REUSED', isNotApplied: true })],
  [
    'the first reply after a rewind',
    { ...REPLAYED, ...operator('replay', 50), ...repeat({ reply: 'first' }) },
  ],
  ['a reset of all groups', { ...REPLAYED, ...operator('replay', 50, { group: null }) }],
  ['a second message after the window', storedAgain(WINDOW + 2)],
  [
    'the first receipt and NO_REPLY after a deletion',
    { ...operator('deletion', 50), ...repeat({ receipt: receipt(0), duplicate: true, code: 'NO_REPLY' }) },
  ],
  [
    'a refusal of another value after a deletion',
    { ...operator('deletion', 50), ...repeat({ value: '20', code: 'ID_REUSED', isNotApplied: true }) },
  ],
  [
    'a second message after the window, if the first was deleted before its step',
    {
      ...PARKED,
      ...operator('deletion', 50),
      stored: [copy(0, 1), copy(1, 2 * WINDOW)],
      effects: [effect(1, 3 * WINDOW)],
    },
  ],
  ['NO_REPLY after the window', repeat({ receipt: receipt(0), code: 'NO_REPLY' }, 2 * WINDOW)],
  [
    'NO_REPLY after a skip',
    {
      attempts: [attempt(0, { receipt: receipt(0), code: 'NO_REPLY' })],
      effects: [],
      ...operator('skip', 3),
    },
  ],
  [
    'a halt after a failure',
    { attempts: [FIRST, attempt(9, { code: 'DEADLINE' }), attempt(10, { code: 'EARLIER_FAILED' })] },
  ],
])('the checker accepts %s', (_, change) => {
  expect(checkCalls({ ...SOUND, ...change })).toEqual([]);
});

test.each<[string, string, Partial<CallHistory>]>([
  ['id twice', 'a second message within the window', storedAgain(WINDOW)],
  [
    'id twice',
    'a second message at an unknown time, if the window has no end',
    { ...storedAgain(Number.POSITIVE_INFINITY), windowMilliseconds: Number.POSITIVE_INFINITY },
  ],
  [
    'id twice',
    'a second message while the step is outstanding',
    { ...PARKED, stored: [copy(0, 1), copy(1, 5 * WINDOW)], effects: [...PARKED.effects, effect(1, 9_999)] },
  ],
  ['id twice', 'a second message after a deletion', { ...storedAgain(100), ...operator('deletion', 50) }],
  [
    'effect',
    'a message without a step, and the deletion of another group',
    { ...PARKED, effects: [], ...operator('deletion', 50, { group: 'h' }) },
  ],
  ['effect', 'two steps without a replay', REPLAYED],
  ['effect', 'two steps, and a replay before the message', { ...REPLAYED, ...operator('replay', -9) }],
  ['effect', 'a message without a step', { attempts: [attempt(0, {})], effects: [] }],
  ['effect', 'a step without a message', { effects: [...SOUND.effects, effect(7, 9)] }],
  ['refused', 'a stored refusal', { attempts: [attempt(0, { code: 'TOO_MANY_IDS', isNotApplied: true })] }],
  ['first receipt', 'another offset', repeat({ receipt: receipt(1), duplicate: true })],
  ['first receipt', 'another sequence', repeat({ receipt: { ...receipt(0), sequence: 9 }, duplicate: true })],
  ['first receipt', 'another route epoch', repeat({ receipt: receipt(0, 2), duplicate: true })],
  [
    'first receipt',
    'no route epoch',
    { attempts: [0, 9].map((at) => attempt(at, { receipt: receipt(0, 0) })) },
  ],
  ['first receipt', 'two originals', repeat({ receipt: receipt(0), duplicate: false }, 0)],
  ['first receipt', 'a lost message', { stored: [], effects: [] }],
  ['first reply', 'the reply of a step that was not committed', repeat({ reply: 'lost' })],
  [
    'first reply',
    'the reply of a replay',
    { ...REPLAYED, ...operator('replay', 50), ...repeat({ reply: 'again' }) },
  ],
  ['first reply', 'a lost reply', repeat({ receipt: receipt(0), code: 'NO_REPLY' })],
  [
    'first reply',
    'NO_REPLY while the step is outstanding',
    { ...PARKED, attempts: [attempt(5 * WINDOW, { receipt: receipt(0), code: 'NO_REPLY' })] },
  ],
  [
    'step outcome',
    'the denial of a committed step',
    repeat({ receipt: receipt(0), code: 'NO_REPLY', stepOutcome: 'not-committed' }, 2 * WINDOW),
  ],
  ['reused', 'another value with the first receipt', repeat({ value: '20', receipt: receipt(0) })],
  ['reused', 'a refusal of the same value', repeat({ code: 'ID_REUSED' })],
  ['deleted', 'a step after a deletion', { ...PARKED, ...operator('deletion', 50) }],
  ['deleted', 'a reply after a deletion', { ...operator('deletion', 50), ...repeat({ reply: 'first' }) }],
  [
    'id kept',
    'the reply of an earlier use of the id',
    { ...storedAgain(2 * WINDOW), ...repeat({ reply: 'first' }, 3 * WINDOW) },
  ],
  ['halted', 'a gap in the sequences of a producer', repeat({ code: 'SEQUENCE_GAP' })],
  ['halted', 'a halt without a failure', repeat({ code: 'EARLIER_FAILED' })],
])('the rule "%s" reports %s', (rule, _, change) => {
  const rules = checkCalls({ ...SOUND, ...change }).map((violation) => violation.split(':')[0]);
  expect([...new Set(rules)]).toEqual([rule]);
});

test('a restore may undo the calls since its backup began, and no earlier ones', () => {
  const restored = (time: number): string[] =>
    checkCalls({ ...SOUND, attempts: forgetSince(SOUND.attempts, time), stored: [], effects: [] });
  expect(restored(3)).toEqual([]);
  expect(restored(6)).toEqual([expect.stringMatching(/^first receipt:/)]);
});
