/** What we decode of HTTP ourselves. Node's own parsers read the rest. */
import { deepStrictEqual, ok, strictEqual } from 'node:assert';
import { DecodeError } from '@seriatim/bytes';
import { type MethodName, RefusalError, requestFromJson } from '@seriatim/protocol';
import { OpeningReader } from '../../../packages/broker/src/server/opening-reader.ts';
import { REFUSED, type Target, target } from './target.ts';

const REQUESTS: readonly (readonly [MethodName, object])[] = [
  ['MoveGroups', { topic: 'orders of the year', toPartition: 4_294_967_295, groups: ['first group', 'ü'] }],
  ['ResolveGroup', { why: 'the cause is fixed', resolution: 3, replacement: { value: 'aGVsbG8=' } }],
  ['CreateIdentity', { name: 'billing application', limits: { streams: 9_007_199_254_740_991 } }],
  ['Fetch', { group: 'a long name, so that many changes hit it', untilEnd: true }],
];

/** The preface, an acknowledgement of settings, a ping, and the headers of two calls. */
const OPENING = Buffer.concat([
  Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
  ...[
    '000000040100000000',
    '0000080600000000000102030405060708',
    '00001b010400000001',
    '838784418cf1e3c2e5f23a6ba0ab90f4ff57084265617265722078',
    '000005010400000003',
    '838784bfbe',
  ].map((hex) => Buffer.from(hex, 'hex')),
]);

const RESET_BYTES = 13;

/** Throws unless the request has each value that the JSON gave. */
function checkSame(given: unknown, read: unknown): void {
  if (given === null) return;
  if (Buffer.isBuffer(read)) deepStrictEqual(read, Buffer.from(String(given), 'base64'));
  else if (typeof given !== 'object') ok(given === read);
  else for (const [name, value] of Object.entries(given)) checkSame(value, Reflect.get(read as object, name));
}

export const HTTP_TARGETS: readonly Target[] = [
  target({
    name: 'http2-opening',
    samples: [OPENING],
    refusal: DecodeError,
    decode: (bytes) => {
      const reader = new OpeningReader();
      const answered = reader.push(bytes.subarray(0, 40)).length + reader.push(bytes.subarray(40)).length;
      const replayed = reader.replay().length;
      let calls = 0;
      for (let call = reader.nextCall(); call?.headers; call = reader.nextCall()) {
        reader.refuse(call, Buffer.alloc(0));
        calls++;
      }
      strictEqual(reader.replay().length, replayed + calls * RESET_BYTES);
      return calls === 0 ? REFUSED : { answered, replayed, isAcknowledged: reader.isAcknowledged };
    },
    check: ({ answered, replayed, isAcknowledged }, bytes) => {
      ok(bytes.subarray(0, 24).equals(OPENING.subarray(0, 24)));
      ok(isAcknowledged ? answered + replayed < bytes.length : answered + replayed === bytes.length);
    },
  }),
  target({
    name: 'http-request',
    samples: REQUESTS.map(([, request], at) => Buffer.from(`${at}${JSON.stringify(request)}`)),
    refusal: RefusalError,
    decode: (bytes) =>
      requestFromJson(REQUESTS[(bytes[0] ?? 0) % 4]?.[0] ?? 'Fetch', bytes.toString('utf8', 1)),
    check: (request, bytes) => checkSame(JSON.parse(bytes.toString('utf8', 1)), request),
  }),
];
