import { expect, test } from 'vitest';
import type { Stored } from '../../src/operations/ledger.ts';
import {
  checkAccount,
  checkDueTimes,
  checkEmits,
  type Entry,
  type Intervention,
  type Run,
} from '../../src/steps/account-checker.ts';

const stored = (entry: Entry): Stored =>
  ({ group: 'a', value: JSON.stringify(entry), removedAt: Number.POSITIVE_INFINITY }) as Stored;
const credit = (id: string): Stored => stored({ type: 'credit', id, cents: 5 });
const [one, two] = [credit('1'), credit('2')];
const timeout = stored({ type: 'timeout', id: '1', cents: 0, timer: 1, due: 100 });

/** Runs that each begin with the state of the run before, and then the last read. */
function chain(messages: readonly Stored[], timer?: number): Run[] {
  const state = (at: number) => (at === 0 ? undefined : { cents: 5 * at, hash: `${at}`, timer });
  return [...messages, undefined].map((message, at) => ({
    id: `${at + 1}`,
    at,
    generation: 1,
    message,
    before: state(at),
    after: state(at + 1),
  }));
}

const rewind = (state: 'keep' | 'clear'): Intervention => ({
  type: 'rewind',
  head: one,
  state,
  from: 0.4,
  until: 0.6,
  isConfirmed: true,
});

test('each message takes effect once', () => {
  expect(checkAccount([one, two], chain([one, two]), [])).toBe(0);
  expect(() => checkAccount([one, two], chain([one, one, two]), [])).toThrow(/^twice/);
  expect(() => checkAccount([one, two], chain([two]), [])).toThrow(/^no loss/);
  expect(() => checkAccount([one, two], chain([one]), [])).toThrow(/^no loss/);
});

test('the state of another run is noticed, even with the same balance', () => {
  const runs = chain([one, two]).map((run) =>
    run.at === 1 ? { ...run, before: { cents: 5, hash: 'other' } } : run,
  );
  expect(() => checkAccount([one, two], runs, [])).toThrow(/^state/);
});

test('a confirmed rewind must repeat its message once, with the chosen state', () => {
  expect(checkAccount([one], chain([one, one]), [rewind('keep')])).toBe(5);
  expect(() => checkAccount([one], chain([one, one, one]), [rewind('keep')])).toThrow(/^twice/);
  expect(() => checkAccount([one], chain([one]), [rewind('keep')])).toThrow(/^operator/);
  expect(() => checkAccount([one], chain([one, one]), [rewind('clear')])).toThrow(/^operator/);
});

test('a handler sees a live timer, and no other', () => {
  expect(checkAccount([one, timeout], chain([one]), [])).toBe(0);
  expect(() => checkAccount([one, timeout], chain([one], 1), [])).toThrow(/^no loss/);
  expect(() => checkAccount([one, timeout], chain([one, timeout]), [])).toThrow(/^timer cancelled/);
});

test('a target has the emits of the committed runs, in their order', () => {
  const transfer = stored({ type: 'transfer', id: 't', cents: -5, to: 'a', timer: 'leave' });
  const accounts = [chain([transfer, transfer])];
  checkEmits('a', [one, two], accounts);
  for (const wrong of [[one], [two, one], [one, two, two]])
    expect(() => checkEmits('a', wrong, accounts)).toThrow(/^emits/);
  expect(() => checkEmits('a', [one, two, credit('other')], accounts)).toThrow(/^one run/);
});

test("a handler's timer does not fire before it is due", () => {
  checkDueTimes([{ ...timeout, storedAt: 100 }]);
  expect(() => checkDueTimes([{ ...timeout, storedAt: 99 }])).toThrow(/^timer early/);
});

test('a closed account has no state, and its cents leave with it', () => {
  const close = stored({ type: 'close', id: 'c', cents: 0 });
  const [opens, closes, end] = chain([one, close]) as [Run, Run, Run];
  const runs = [opens, { ...closes, after: undefined }];
  expect(checkAccount([one, close], [...runs, { ...end, before: undefined }], [])).toBe(-5);
  expect(() => checkAccount([one, close], [...runs, { ...end, before: opens.after }], [])).toThrow(/^state/);
});

test('a message that is not meant for the accounts also takes effect once', () => {
  const note = { ...one, value: '7 sound' };
  expect(checkAccount([note], chain([note]), [])).toBe(0);
  expect(() => checkAccount([note], chain([note, note]), [])).toThrow(/^twice/);
  expect(() => checkAccount([note], chain([]), [])).toThrow(/^no loss/);
});

test('a handler must not see the timer of another message, even if retention has removed that message', () => {
  const late = stored({ type: 'timeout', id: '2', cents: 0, timer: 2, due: 0 });
  const check = (removedAt: number, live: number) => () => {
    const messages = [{ ...two, sequence: 2, removedAt }, late];
    checkAccount(messages, chain(messages, live), []);
  };
  expect(check(0.5, 2)).not.toThrow();
  expect(check(0.5, 1)).toThrow(/^timer cancelled/);
  expect(check(Number.POSITIVE_INFINITY, 1)).toThrow(/^timer cancelled/);
  expect(check(0.5, 3)).toThrow(/^timer cancelled/);
});
