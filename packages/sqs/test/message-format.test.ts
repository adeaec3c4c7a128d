import { fakeMessage } from '@seriatim/client';
import { expect, it } from 'vitest';
import { Fields } from '../src/fields.ts';
import { attributesOf, messageId, type OutgoingMessage, outgoingMessage } from '../src/message-format.ts';

const checked = (fields: object): OutgoingMessage =>
  outgoingMessage(new Fields({ MessageBody: 'a', MessageGroupId: 'g', ...fields }, 'request'), true, 1_024);
const attribute = (name: string, DataType: string, StringValue: string): object => ({
  MessageAttributes: { [name]: { DataType, StringValue } },
});

it.each([
  ['an empty body', { MessageBody: '' }, 'MissingParameter'],
  ['a body that is no string', { MessageBody: 1 }, 'InvalidParameterValue'],
  ['half a surrogate pair', { MessageBody: '\ud800' }, 'InvalidMessageContents'],
  ['a group with a space', { MessageGroupId: 'a b' }, 'InvalidParameterValue'],
  ['a reserved name', attribute('aws.deduplication-id', 'String', 'x'), 'InvalidParameterValue'],
  ['a control character in an attribute', attribute('a', 'String', '\x07'), 'InvalidParameterValue'],
  ['an unknown type', attribute('a', 'Date', 'x'), 'InvalidParameterValue'],
  ['a number that is none', attribute('a', 'Number', 'x'), 'InvalidParameterValue'],
  ['a binary attribute with a text', attribute('a', 'Binary', 'x'), 'InvalidParameterValue'],
  [
    'too many bytes with its attributes',
    attribute('a', 'String', 'x'.repeat(1_020)),
    'InvalidParameterValue',
  ],
])('refuses %s', (_what, fields, type) => {
  expect(() => checked(fields)).toThrow(expect.objectContaining({ type }));
});

it('takes the SHA-256 of the body as its deduplication id, unless one is given', () => {
  expect(checked({}).deduplicationId).toMatch(/^ca978112ca1bbdca[\da-f]{48}$/);
  expect(checked({ MessageDeduplicationId: 'own' }).deduplicationId).toBe('own');
});

it('gives a native header that is no text as a binary attribute', () => {
  const message = fakeMessage({
    group: 'g',
    value: 'a',
    headers: [{ name: 'raw', value: Uint8Array.of(255) }],
  });
  expect(attributesOf(message)).toEqual([{ name: 'raw', type: 'Binary', value: Buffer.of(255) }]);
});

it('makes ids that look like UUIDs', () => {
  expect(messageId(1, { partition: 0, offset: 0 })).toMatch(/^\w{8}-\w{4}-3\w{3}-8\w{3}-\w{12}$/);
});
