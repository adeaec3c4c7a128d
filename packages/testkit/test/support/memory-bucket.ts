import { isDeepStrictEqual } from 'node:util';
import type { BackupStore } from '@seriatim/broker/internal';

/** A remote store whose lock keeps nobody out. `before` can delay or fail each request. */
export function memoryBucket(
  objects: Map<string, Uint8Array>,
  before: (request: string) => unknown = () => {},
): BackupStore {
  return {
    location: 'bucket',
    isRemote: true,
    lock: async () => async () => {},
    async get(key) {
      await before(`get ${key}`);
      return objects.get(key) ?? null;
    },
    async put(key, bytes) {
      await before(`put ${key}`);
      objects.set(key, bytes);
    },
    async replace(key, bytes, expected) {
      await before(`replace ${key}`);
      if (!isDeepStrictEqual(objects.get(key) ?? null, expected)) return false;
      objects.set(key, bytes);
      await before('the answer to replace');
      return true;
    },
    async list(folder) {
      await before(`list ${folder}`);
      return [...objects]
        .filter(([key]) => key.startsWith(`${folder}/`))
        .map(([key, { length }]) => ({ name: key.slice(folder.length + 1), bytes: length }));
    },
    async delete(keys) {
      for (const key of keys) {
        await before(`delete ${key}`);
        objects.delete(key);
      }
    },
  };
}
