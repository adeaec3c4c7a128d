import { expect, it } from 'vitest';
import { checkSignature } from '../../src/http/signature.ts';

const SECRETS = new Map([['shop', { secret: 'a-secret-of-this-test' }]]);
const SIGNED_AT = Date.parse('2026-12-25T22:00:22Z');
/** botocore has signed this request, with the body `{}`. */
const HEADERS = {
  host: 'localhost:9324',
  'x-amz-target': 'AmazonSQS.ListQueues',
  'x-amz-date': '20261225T220022Z',
  authorization:
    'AWS4-HMAC-SHA256 Credential=shop/20261225/eu-west-1/sqs/aws4_request, ' +
    'SignedHeaders=host;x-amz-date;x-amz-target, ' +
    'Signature=b242ec37af8c60d6b6707961bb1b82518e75d782df680a607974fc522996da95',
};

function check({ headers = {}, body = '{}', minutesLater = 0 }): void {
  const entries = Object.entries({ ...HEADERS, ...headers }).map(([name, value]) => [name, [value]]);
  const request = { method: 'POST', url: '/', headersDistinct: Object.fromEntries(entries) };
  checkSignature(request, SECRETS, SIGNED_AT + minutesLater * 60_000)(Buffer.from(body));
}

it('accepts a signed request for 15 minutes', () => {
  expect(() => check({ minutesLater: 15 })).not.toThrow();
});

it.each([
  ['another body', { body: '{ }' }, 'SignatureDoesNotMatch'],
  ['another action', { headers: { 'x-amz-target': 'AmazonSQS.DeleteQueue' } }, 'SignatureDoesNotMatch'],
  ['another host', { headers: { host: 'other' } }, 'SignatureDoesNotMatch'],
  ['an old request', { minutesLater: 16 }, 'RequestExpired'],
  ['a request from the future', { minutesLater: -16 }, 'RequestExpired'],
  ['a date that is none', { headers: { 'x-amz-date': '20261225' } }, 'RequestExpired'],
  ['no signature', { headers: { authorization: '' } }, 'IncompleteSignature'],
  [
    'an action that is not signed',
    { headers: { authorization: HEADERS.authorization.replace(';x-amz-target', '') } },
    'IncompleteSignature',
  ],
])('refuses %s', (_what, change, type) => {
  expect(() => check(change)).toThrow(expect.objectContaining({ type }));
});
