/** What we decode of an HTTP request. Node's own parser reads the lines around it. */
import { deepStrictEqual, ok } from 'node:assert';
import { type MethodName, RefusalError, requestFromJson } from '@seriatim/protocol';
import { type Target, target } from './target.ts';

const REQUESTS: readonly (readonly [MethodName, object])[] = [
  ['MoveGroups', { topic: 'orders of the year', toPartition: 4_294_967_295, groups: ['first group', 'ü'] }],
  ['ResolveGroup', { why: 'the cause is mended', resolution: 3, replacement: { value: 'aGVsbG8=' } }],
  ['CreateIdentity', { name: 'billing application', limits: { streams: 9_007_199_254_740_991 } }],
  ['Fetch', { group: 'a long name, so that many changes hit it', untilEnd: true }],
];

/** Throws unless the request has each value that the JSON gave. */
function checkSame(given: unknown, read: unknown): void {
  if (given === null) return;
  if (Buffer.isBuffer(read)) deepStrictEqual(read, Buffer.from(String(given), 'base64'));
  else if (typeof given !== 'object') ok(given === read);
  else for (const [name, value] of Object.entries(given)) checkSame(value, Reflect.get(read as object, name));
}

export const HTTP_TARGETS: readonly Target[] = [
  target({
    name: 'http-request',
    samples: REQUESTS.map(([, request], at) => Buffer.from(`${at}${JSON.stringify(request)}`)),
    refusal: RefusalError,
    decode: (bytes) =>
      requestFromJson(REQUESTS[(bytes[0] ?? 0) % 4]?.[0] ?? 'Fetch', bytes.toString('utf8', 1)),
    check: (request, bytes) => checkSame(JSON.parse(bytes.toString('utf8', 1)), request),
  }),
];
