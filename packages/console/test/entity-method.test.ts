import { expect, it } from 'vitest';
import { toBase64 } from '../src/bytes.ts';
import { isRefusalReply, methodOf } from '../src/entity-method.ts';

it.each([
  ['{"call":"deposit","input":{"send":"other"}}', 'call deposit'],
  ['{ "input": { "call": "other" }, "send": "credit" }', 'send credit'],
  ['{"call":"a","send":"b"}', undefined],
  ['{"call":"<b>"}', undefined],
  ['{"call":["a"]}', undefined],
  ['{"call":"a"', undefined],
  ['null', undefined],
  ['', undefined],
])('takes %s for %s', (value, method) => {
  expect(methodOf(toBase64(value))).toBe(method);
});

it('knows a refusal by its beginning, and takes no output for one', () => {
  const replies = [`{"refusal":{"message":"${'ö'.repeat(99)}`, '{"output":{"refusal":1}}', '{}', ''];
  expect(replies.map(toBase64).map(isRefusalReply)).toEqual([true, false, false, false]);
});
