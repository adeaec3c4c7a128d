import { attemptHeader, GIVEN_UP_MAX } from '@seriatim/protocol/attempts';
import { expect, it } from 'vitest';
import { httpAttempt } from '../../src/server/attempt-header.ts';

const client = 'a-token_of_16chr';
const read = (header?: string) => httpAttempt({ headers: { 'seriatim-attempt': header } });
const longest = { client, number: 999, givenUp: [...Array(GIVEN_UP_MAX).keys()] };

it('reads what a client writes, and needs no header', () => {
  expect(read(attemptHeader(longest))).toEqual(longest);
  expect(read()).toBeUndefined();
});

it.each([
  '',
  client,
  'short 1',
  `${client} -1`,
  `${client} ${'9'.repeat(16)}`,
  `${attemptHeader(longest)} 1`,
])('refuses the wrong header %#', (header) => {
  expect(() => read(header)).toThrow(expect.objectContaining({ code: 'INVALID_REQUEST' }));
});
