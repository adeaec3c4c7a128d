import { expect, test } from 'vitest';
import { requestFromJson } from '../src/json-codec.ts';

test.each([
  '{"replacement":{"value":"aGVsbG8=sbG8="}}',
  '{"group":"\\ud800"}',
  '{"headSequence":-1}',
  '{"headSequence":"1"}',
  '{"head_sequence":1}',
  '{"__proto__":{}}',
  '[]',
])('the request %s is refused', (text) => {
  expect(() => requestFromJson('ResolveGroup', text)).toThrow(
    expect.objectContaining({ code: 'INVALID_REQUEST' }),
  );
});
