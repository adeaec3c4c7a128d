import { DEFAULT_LIMITS } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { StepChecker } from '../../../src/api/consume/step-checker.ts';
import { FEATURE_LEVEL } from '../../../src/meta/levels.ts';
import { definition } from '../../partition/fake-definitions.ts';

/** A checker whose caller pays a millisecond for each byte. */
function setUp() {
  const state = { featureLevel: FEATURE_LEVEL, subscriptionById: () => definition(1, { steps: true }) };
  const charges: { messages: number; bytes: number }[] = [];
  const stepped = (messages: number, bytes: number, now: number): number => {
    charges.push({ messages, bytes });
    return now + bytes;
  };
  const context = { state, limits: DEFAULT_LIMITS, clock: { now: () => 5, wallTime: () => 5 } };
  return { charges, checker: new StepChecker(context as never, 1 as never, { stepped } as never) };
}

/** A step of the sequences 3 to 42 with replies to these, each of so many bytes. */
function stepOf(sequences: readonly number[], bytes: number) {
  const replies = sequences.map((sequence) => ({ sequence, value: Buffer.alloc(bytes) }));
  const effects = { state: Buffer.alloc(0), clearsState: false, emits: [], timers: [], replies };
  return { firstSequence: 3, checksum: 0, listsNoTimers: true, effects };
}

const check = (sequences: readonly number[], bytes = 1) =>
  setUp().checker.check(stepOf(sequences, bytes), 42);

it("charges the bytes of replies to the consumer's rate, and counts no message for them", () => {
  const { charges, checker } = setUp();
  checker.check(stepOf([3, 4], 1_000), 42);
  checker.check(stepOf([], 0), 42);
  expect([charges, checker.paidAt]).toEqual([[{ messages: 0, bytes: 2_000 }], 2_005]);
});

it('puts replies in order, and gives the sequence 0 to the last message', () => {
  const { problem, replies } = check([0, 3, 5], 65_536);
  expect([problem, replies?.map(({ sequence }) => sequence)]).toEqual(['', [3, 5, 42]]);
});

it.each([
  ['65537 bytes in a reply, the limit is 65536', [3], 65_537],
  ['a reply is to sequence 2, but the step has 3 to 42', [2], 1],
  ['a reply is to sequence 43, but the step has 3 to 42', [43], 1],
  ['two replies are to sequence 42', [42, 3, 0], 1],
  [
    '2162688 bytes of messages and replies, the limit is 2097152',
    Array.from(Array(33), (_, at) => 3 + at),
    65_536,
  ],
])('finds an invalid effect: %s', (problem, sequences, bytes) => {
  expect(check(sequences, bytes).problem).toBe(problem);
});

it.each([false, true])('takes a shared timer; the step lists no timers: %s', (listsNoTimers) => {
  const { checker } = setUp();
  const step = stepOf([], 0);
  const timer = { group: '', name: 't', afterMs: 1, atMs: 0, cancel: false, timersOnly: false };
  const effects = { ...step.effects, timers: [{ ...timer, shared: true, message: Buffer.alloc(0) }] };
  expect(checker.check({ ...step, listsNoTimers, effects }, 42)).toMatchObject({
    problem: '',
    timers: effects.timers,
  });
});
