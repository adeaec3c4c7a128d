import type { NodeId } from '@seriatim/multiraft';
import { describe, expect, test } from 'vitest';
import { decodeHello, decodeLinkRequest, encodeHello, sign, verify } from '../../src/peer/handshake.ts';

const key = Buffer.from('a secret');
const hello = (purpose: 'control' | 'bulk' = 'control'): Uint8Array =>
  encodeHello({ purpose, node: 2 as NodeId });
const hellos = { dialling: hello(), accepting: hello() };
const content = Buffer.from('what is claimed');

describe('a signature', () => {
  const signed = sign(key, 'dialling', hellos, content);

  test('holds for what it was made for', () => {
    expect(Buffer.from(verify(key, 'dialling', hellos, signed) ?? []).equals(content)).toBe(true);
  });

  test('holds for no other secret, side, hello or content', () => {
    const changed = Buffer.from(signed);
    changed[changed.length - 1] = 0;
    expect([
      verify(Buffer.from('another secret'), 'dialling', hellos, signed),
      verify(key, 'accepting', hellos, signed),
      verify(key, 'dialling', { ...hellos, dialling: hello() }, signed),
      verify(key, 'dialling', { ...hellos, accepting: hello() }, signed),
      verify(key, 'dialling', hellos, changed),
      verify(key, 'dialling', hellos, signed.subarray(0, 31)),
      verify(key, 'dialling', hellos, new Uint8Array(0)),
    ]).toEqual(new Array(7).fill(null));
  });
});

test('a hello of any other length, version or purpose is refused with a reason', () => {
  const good = Buffer.from(hello('bulk'));
  expect(decodeHello(good)).toEqual({ purpose: 'bulk', node: 2 });
  const changed = (at: number, value: number): Buffer => {
    const bytes = Buffer.from(good);
    bytes[at] = value;
    return bytes;
  };
  expect(decodeHello(changed(0, 0))).toBe('not a hello of this protocol');
  expect(decodeHello(changed(4, 1))).toContain('peer protocol version 1');
  expect(decodeHello(changed(5, 9))).toBe('an unknown purpose');
  expect(decodeHello(good.subarray(1))).toBe('not a hello of this protocol');
  expect(decodeHello(good.subarray(0, 41))).toBe('a hello of 41 bytes');
});

test('a signed request that is cut short is none', () => {
  for (let length = 0; length < 20; length++) {
    // The cluster id claims to be 3 bytes long.
    const bytes = Buffer.alloc(length);
    if (length > 16) bytes[16] = 3;
    expect(decodeLinkRequest(bytes), `${length} bytes`).toBeNull();
  }
});

test.each([Number.NaN, Number.POSITIVE_INFINITY, -1, 0.5])(
  'a request with boot number %d is refused',
  (boot) => {
    const bytes = Buffer.alloc(17);
    bytes.writeDoubleLE(boot);
    expect(decodeLinkRequest(bytes)).toBeNull();
  },
);
