import { expect, test, vi } from 'vitest';
import { LoadingCache } from '../../src/runtime/loading-cache.ts';

const VALUE = { byteLength: 10_000 };

test('evicts the least recently used value to stay within its bytes', () => {
  const cache = new LoadingCache(25_000);
  for (const key of 'abb') cache.set(key, VALUE);
  cache.cached('a');
  cache.set('c', VALUE);
  expect([...'abc'].map((key) => cache.cached(key))).toEqual([VALUE, undefined, VALUE]);
  for (const key of 'abc') cache.delete(key);
  expect(cache.bytes).toBe(0);
});

test('shares a load, and keeps no failure', async () => {
  const cache = new LoadingCache(25_000);
  await expect(cache.get('a', () => Promise.reject(new Error('busy')))).rejects.toThrow('busy');
  expect(await cache.get('a', async () => null)).toBeNull();
  const load = vi.fn(async () => VALUE);
  expect(await Promise.all([cache.get('a', load), cache.get('a', load)])).toEqual([VALUE, VALUE]);
  expect(load).toHaveBeenCalledOnce();
});
