import { describe, expect, expectTypeOf, it } from 'vitest';
import {
  abortSignal,
  type Check,
  type Checks,
  callback,
  choice,
  fields,
  flag,
  list,
  milliseconds,
  nested,
  optional,
  options,
  TIMER_MILLISECONDS_MAX,
  text,
  wholeNumber,
} from '../../src/contracts/arguments.ts';

interface Job {
  readonly name: string;
  readonly tags?: readonly string[] | undefined;
  readonly retainUnread?: boolean | undefined;
  readonly timeout?: number | undefined;
  readonly limits?: { readonly rate: number } | undefined;
}

const jobCheck = (): Check<Job> =>
  fields<Job>(
    {
      name: text,
      tags: optional(list(text)),
      retainUnread: optional(flag),
      timeout: optional(milliseconds()),
      limits: optional(nested({ rate: wholeNumber() })),
    },
    ['id'],
  );

const refusal = (field: string, message: unknown = expect.any(String)): unknown =>
  expect.objectContaining({ code: 'INVALID_ARGUMENT', outcome: 'not-applied', details: { field }, message });

describe('checks of single values', () => {
  it.each<[Check<unknown>, unknown, string]>([
    [text, 7, '7 is not a string'],
    [text, Object.create(null), 'an object is not a string'],
    [text, Symbol('s'), 'a symbol is not a string'],
    [flag, 'false', '"false" is not true or false'],
    [flag, 'x'.repeat(99), `"${'x'.repeat(40)}…" is not true or false`],
    [wholeNumber(), 7n, '7n is not a whole number from 0 on'],
    [wholeNumber(), 1.5, '1.5 is not a whole number from 0 on'],
    [wholeNumber(1, 5), 0, '0 is not a whole number from 1 to 5'],
    [wholeNumber(1, 5), 6, '6 is not a whole number from 1 to 5'],
    [milliseconds(), Number.NaN, 'NaN is not a number of milliseconds from 0 on'],
    [milliseconds(), '7', '"7" is not a number of milliseconds from 0 on'],
    [milliseconds(1), 0, '0 is not a number of milliseconds from 1 on'],
    [choice('wait', 'refuse'), ['wait'], 'an array is not one of wait, refuse'],
    [callback(), null, 'null is not a function'],
    [abortSignal, new AbortController(), 'an object is not an AbortSignal'],
    [abortSignal, new EventTarget(), 'an object is not an AbortSignal'],
    [list(text), 'abc', '"abc" is not an array'],
  ])('refuses a wrong value, and says why (%#)', (check, value, problem) => {
    expect(() => check(value, 'x')).toThrow(refusal('x', `x: ${problem}`));
  });

  it('shortens times that a timer cannot wait', () => {
    const times = [0.5, 2 ** 31, Number.POSITIVE_INFINITY].map((time) => milliseconds()(time, 'x'));
    expect(times).toEqual([0.5, TIMER_MILLISECONDS_MAX, TIMER_MILLISECONDS_MAX]);
  });

  it('passes a signal on as it is', () => {
    const { signal } = new AbortController();
    expect(abortSignal(signal, 'signal')).toBe(signal);
  });
});

describe('checks of objects', () => {
  it('copies at every depth, and leaves out what is absent', () => {
    const given = { name: 'a', tags: ['t'], limits: { rate: 1 }, retainUnread: null };
    const copy = jobCheck()(given, 'job');
    given.tags.push('u');
    given.limits.rate = 2;
    expect(copy).toStrictEqual({ name: 'a', tags: ['t'], limits: { rate: 1 } });
  });

  it('reads inherited fields', () => {
    expect(jobCheck()(Object.create({ name: 'a' }), 'job')).toEqual({ name: 'a' });
  });

  it.each([
    [undefined, 'job'],
    [[], 'job'],
    [{}, 'name'],
    [{ name: 'a', tags: ['t', 1] }, 'tags[1]'],
    [{ name: 'a', tags: new Array(1) }, 'tags[0]'],
    [{ name: 'a', limits: { rate: -1 } }, 'limits.rate'],
  ])('names the wrong field of %j', (given, field) => {
    expect(() => jobCheck()(given, 'job')).toThrow(refusal(field));
  });

  it('takes absent options as empty', () => {
    const check = options({ dryRun: optional(flag) });
    expect([check(undefined, 'options'), check(null, 'options')]).toEqual([{}, {}]);
    expect(() => check(true, 'options')).toThrow(refusal('options'));
  });

  it('does not compile a table that lacks an optional field', () => {
    expectTypeOf<Omit<Checks<Job>, 'tags'>>().not.toExtend<Checks<Job>>();
  });
});

describe('unknown options', () => {
  it.each([
    ['retainUnraed', 'retainUnread'],
    ['retain_unread', 'retainUnread'],
    ['timeoutMillis', 'timeout'],
    ['timeoutMs', 'timeout'],
    ['tag', 'tags'],
  ])('refuses %s, and names %s', (wrong, right) => {
    expect(() => jobCheck()({ name: 'a', [wrong]: true }, 'job')).toThrow(
      refusal(wrong, `${wrong}: no such option; the nearest known one is "${right}"`),
    );
  });

  it('refuses one that is undefined, inherited or nested', () => {
    expect(() => jobCheck()({ name: 'a', other: undefined }, 'job')).toThrow(refusal('other'));
    expect(() => jobCheck()(Object.create({ name: 'a', other: 1 }), 'job')).toThrow(refusal('other'));
    expect(() => jobCheck()({ name: 'a', limits: { rate: 1, b: 1 } }, 'job')).toThrow(refusal('limits.b'));
  });

  it('leaves out a field that the check lists as ignored', () => {
    expect(jobCheck()({ name: 'a', id: 1 }, 'job')).toEqual({ name: 'a' });
  });
});
