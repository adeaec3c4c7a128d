import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { ThrottledSocket } from '../../src/net/throttled-socket.ts';

test('passes on only what it is told to, and after that everything up to the end', async () => {
  const tcp = new PassThrough({ autoDestroy: false }).end('abcdef');
  const throttled = new ThrottledSocket(tcp as unknown as Socket, () => {});
  throttled.pass(2);
  await setImmediate();
  expect(String(throttled.read())).toBe('ab');
  throttled.free();
  expect((await throttled.toArray()).join('')).toBe('cdef');
});
