import { Buffer } from 'node:buffer';
import { expect, it } from 'vitest';
import { fakeMessage } from '../../src/index.ts';
import { failure, setUp } from './producer-setup.ts';

const timer = { after: '1m', value: 'v' };
const plain = { group: 'g', value: 'v' };
const many = <T>(count: number, one: T) =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`n${at}`, one]));
const WRONG = 'INVALID_ARGUMENT';

it.each<[string, unknown, string, string]>([
  ['both times', { a: { ...timer, at: new Date() } }, WRONG, 'exactly one'],
  ['no time', { a: { value: 'v' } }, WRONG, 'exactly one'],
  ['bytes and no time', { a: { value: Buffer.of(1) } }, WRONG, 'exactly one'],
  ['a misspelt time', { a: { value: 'v', afer: '1h' } }, WRONG, 'timers.a: afer'],
  ['an undefined time', { a: { value: 'v', after: undefined } }, WRONG, 'exactly one'],
  ['an invalid date', { a: { value: 'v', at: new Date('soon') } }, WRONG, 'valid Date'],
  ['seconds', { a: { value: 'v', at: 1.8e9 } }, WRONG, 'not seconds'],
  ['microseconds', { a: { value: 'v', at: 1.8e15 } }, WRONG, 'days ahead'],
  ['no unit', { a: { ...timer, after: '15' } }, WRONG, 'unit'],
  ['no number', { a: { ...timer, after: Number.NaN } }, WRONG, 'after'],
  ['too long a time', { a: { ...timer, after: '3661d' } }, WRONG, '3660 days'],
  ['a bad time in an array', [{ value: 'v', at: '08:00' }], WRONG, 'plain object'],
  ['an empty name', { '': null }, WRONG, '1 to 128'],
  ['a long name', { ['é'.repeat(65)]: null }, WRONG, '1 to 128'],
  ['half a surrogate pair', { '\ud83d': null }, WRONG, 'well-formed'],
  ['a large value', { a: { ...timer, value: 'v'.repeat(16_382) } }, 'MESSAGE_TOO_LARGE', '16385'],
  [
    '63 headers',
    { a: { ...timer, headers: Array(63).fill({ name: 'h', value: '' }) } },
    'INVALID_MESSAGE',
    '62',
  ],
  ['257 names', many(257, timer), 'TOO_MANY_TIMERS', '257'],
  ['257 cancels', many(257, null), 'TOO_MANY_TIMERS', '257'],
  ['too many bytes', many(9, { ...timer, value: 'v'.repeat(16_000) }), 'TOO_MANY_TIMERS', 'bytes'],
])('refuses timers with %s, and fails only later calls of the group', async (_name, timers, code, text) => {
  const { clock, producer } = setUp();
  const calls = [
    producer.send('t', plain),
    failure(producer.send('t', { ...plain, timers: timers as never })),
    failure(producer.send('t', plain)),
    producer.send('t', { ...plain, group: 'other' }),
  ];
  expect(await clock.until(Promise.all(calls))).toMatchObject([
    { sequence: 1 },
    { code, outcome: 'not-applied', message: expect.stringContaining(text) },
    { code: 'EARLIER_FAILED' },
    { sequence: 1 },
  ]);
});

it.each([
  ['schedule', { ...timer, id: 'a' }],
  ['schedule', { ...timer, name: 17 }],
  ['cancelTimer', {}],
] as const)('refuses %s of %j in the order of its group', async (method, fields) => {
  const { clock, producer } = setUp();
  const calls = [producer[method]('t', { group: 'g', ...fields } as never), producer.send('t', plain)];
  expect(await clock.until(Promise.all(calls.map(failure)))).toMatchObject([
    { code: WRONG },
    { code: 'EARLIER_FAILED' },
  ]);
});

it('takes an empty field timers, and refuses one that has no timers', async () => {
  const { clock, producer } = setUp();
  const send = (timers: unknown) => clock.until(producer.send('t', { ...plain, timers: timers as never }));
  for (const timers of [null, {}]) expect(await send(timers)).toMatchObject({ duplicate: false });
  for (const own of [3, false, 'text', [], new Date(), Buffer.of(1), { ms: 1 }, { own: { value: 'v' } }])
    await expect(send(own)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', outcome: 'not-applied' });
});

it.each<[string, unknown, string]>([
  ['a number as a value', { own: { after: 600, value: 180 } }, 'timers.own: value'],
  ['another field', { own: { ...timer, unit: 'C' } }, 'timers.own: unit'],
  ['an undefined entry', { own: timer, b: undefined }, 'null to cancel'],
  ['a Map', new Map([['own', timer]]), 'plain object'],
  ['an array', [timer], 'plain object'],
  ['no name', timer, 'timers.after'],
])('refuses a field timers with %s, and says why', async (_name, timers, text) => {
  const { clock, producer } = setUp();
  await expect(clock.until(producer.send('t', { ...plain, timers: timers as never }))).rejects.toThrow(text);
});

it('batches sends, but keeps placeholders and each call that sets timers apart', async () => {
  const { clock, producer, broker } = setUp();
  const send = () => producer.send('t', plain);
  const set = () => producer.send('t', { ...plain, timers: { a: timer } });
  const schedule = () => producer.schedule('t', { group: 'g', ...timer });
  await clock.until(Promise.all([send(), set(), send(), set(), schedule(), schedule(), send()]));
  expect(broker.requests.map(({ walked }) => walked.count)).toEqual([1, 2, 1, 1, 1, 1]);
});

it.each([
  [{ requestMessagesMax: 7 }, 'abcd'],
  [{ requestMessagesMax: 7 }, 'aaaa'],
  [{ requestBytesTarget: 7_000 }, 'aaaa'],
])('counts timers for %j with the groups %s', async (limit, groups) => {
  const { clock, producer, broker } = setUp(limit);
  const timers = many(3, { ...timer, value: Buffer.alloc(1_000) });
  const sent = producer.send(
    't',
    [...groups].map((group) => ({ ...plain, group, timers })),
  );
  expect(producer.pendingBytes).toBeGreaterThan(12_000);
  await clock.until(sent);
  expect(broker.requests.map(({ walked }) => walked.count)).toEqual([2, 2]);
});

it('reads the timer of a message from the last headers with those names', () => {
  const pair = (name: string, due: string) => [
    { name: 'seriatim-timer', value: name },
    { name: 'seriatim-timer-due', value: due },
  ];
  const headers = [...pair('old', '1'), ...pair('007', '2'), { name: 'other', value: '' }];
  expect(fakeMessage({ ...plain, headers }).timer).toEqual({ name: '007', due: 2 });
  expect(fakeMessage({ ...plain, headers: pair('a', 'soon') }).timer).toBeUndefined();
  expect(fakeMessage(plain).timer).toBeUndefined();
});
