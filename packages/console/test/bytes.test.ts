import { expect, it } from 'vitest';
import { decoded, indented, textOf, toBase64 } from '../src/bytes.ts';

const VALUE = '{"account":1234567890123456789,"rate":0.123456789012345678900,"__proto__":{"é":"a, b"}}';

it('shows each digit and each field of JSON', () => {
  expect(indented(decoded(toBase64(VALUE))).split('\n')).toEqual([
    '{',
    '  "account": 1234567890123456789,',
    '  "rate": 0.123456789012345678900,',
    '  "__proto__": {',
    '    "é": "a, b"',
    '  }',
    '}',
  ]);
});

it('gives an editor the stored text, and takes the same bytes back', () => {
  const stored = Buffer.from(VALUE).toString('base64');
  expect([textOf(stored), toBase64(VALUE)]).toEqual([VALUE, stored]);
});
