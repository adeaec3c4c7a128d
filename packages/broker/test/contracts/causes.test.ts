import { expect, test } from 'vitest';
import { causeFinder, causeOf } from '../../src/contracts/causes.ts';

test.each([
  ['no customer 0b9e6c1a-ffff-4a11-abcd-0123456789ab', 'no customer *'],
  ['connect ECONNREFUSED 10.0.0.7:5432', 'connect ECONNREFUSED *'],
  ['GET https://shop.example/orders/17?try=2 failed', 'GET https://shop.example/orders/*?try=* failed'],
  ['balance -1,024.50 at 2026-01-31T12:00:00.123Z', 'balance * at *'],
  ['mail to ann@example.com bounced for cus_NffrFeUf', 'mail to * bounced for *'],
  ['items 1, 2, 3 are missing', 'items * are missing'],
  ["can't find \"Ann Lee\" or 'Bob'", "can't find * or *"],
  ['account user:alice is locked', 'account * is locked'],
  ["TypeError: undefined (reading 'price')\n    at f (/a.js:1:2)", "TypeError: undefined (reading 'price')"],
  ['NullPointerException\n\tat a.B.c(B.java:7)\n\t... 3 more', 'NullPointerException'],
  ['{"user":"Ann","error":"card 4711 declined"}', '{"user":*,"error":"card * declined"}'],
  ['HTTP 503 after 404 ms', 'HTTP 503 after * ms'],
  ['cut within a stack line\n\ta', 'cut within a stack line'],
  ['cut within "a quo', 'cut within *'],
  ['客户17不存在', '客户*不存在'],
  ['user "ann": not found', 'user *: not found'],
  [`{"statusCode":503,"error":"no user 'ann'"}`, '{"statusCode":503,"error":"no user *"}'],
  ['', 'no reason given'],
])('the cause of %j is %j', (reason, text) => {
  expect(causeOf(reason, 'user:alice').text).toBe(text);
});

test('long reasons that differ only at their end have different causes', () => {
  const [first, second] = ['red', 'green'].map((end) => causeOf('word '.repeat(100) + end, '').id);
  expect(first).not.toBe(second);
});

test('a walk finds the cause of each group, also if another group has the same reason', () => {
  const find = causeFinder();
  const texts = ['anna', 'bert', 'anna'].map((group) => find('anna is away\n  at x.js:1', group).text);
  expect(texts).toEqual(['* is away', 'anna is away', '* is away']);
});
