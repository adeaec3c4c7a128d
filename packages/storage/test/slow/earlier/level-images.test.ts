import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { Level } from 'level';
import { describe, expect, test } from 'vitest';
import type { LockDirectory } from '../../../src/files/directory-lock.ts';
import { nodeFileSystem } from '../../../src/files/node-file-system.ts';
import type { FileSystem, OpenFile } from '../../../src/files/ports.ts';
import { chunkKey, encodeFooter } from '../../../src/images/image-format.ts';
import { ImageStore } from '../../../src/images/image-store.ts';
import {
  describeEntry,
  entries,
  openWhole,
  REPLICA,
  SHARD,
  temporaryDirectory,
  write,
} from '../../support/fixture.ts';
import { chunksOf, imageText, indexes, meta } from '../../support/reading.ts';

/** A directory as the version before wrote it: images in LevelDB, no last frame in the identity. */
async function oldDirectory(): Promise<string> {
  const directory = temporaryDirectory();
  const { store } = await openWhole(directory);
  await write(store, entries(1, 60, 100), { term: 1 });
  store.committed(SHARD, entries(1, 60, 100), describeEntry);
  await store.checkpoint(SHARD, REPLICA, meta(50), chunksOf('state'));
  await store.close();
  const images = join(directory, 'images');
  const { images: found } = await ImageStore.open(nodeFileSystem(), images);
  const read = found.read(SHARD);
  if (read === null) throw new Error('no image');
  const chunks: Uint8Array[] = [];
  for await (const chunk of read.chunks) chunks.push(chunk);
  rmSync(images, { recursive: true });
  const level = new Level<Uint8Array, Uint8Array>(images, { keyEncoding: 'view', valueEncoding: 'view' });
  for (const [number, chunk] of chunks.entries()) {
    const key = chunkKey(read.footer, number);
    const checksum = Buffer.alloc(4);
    checksum.writeUInt32LE(crc32(chunk, crc32(key)));
    await level.put(key, Buffer.concat([checksum, chunk]));
  }
  const footerKey = Buffer.alloc(9, 0);
  footerKey[0] = 0x66;
  footerKey.writeUInt32BE(SHARD, 1);
  footerKey.writeUInt32BE(read.footer.generation, 5);
  await level.put(footerKey, encodeFooter(read.footer).subarray(0, -4));
  await level.close();
  return directory;
}

/**
 * A file system that makes `left` changes, and then fails each one, as if its process were dead.
 * It leaves out syncs, because a kill loses nothing that was written.
 */
function dyingFiles(left: number): FileSystem {
  const reads = ['open', 'list', 'freeBytes', 'read', 'size', 'close'];
  let changes = 0;
  const dying = <Target extends FileSystem | OpenFile>(target: Target): Target =>
    new Proxy(target, {
      get: (_, name: string) => {
        const method: unknown = Reflect.get(target, name);
        if (typeof method !== 'function') return method;
        return async (...args: unknown[]) => {
          if (name.startsWith('sync')) return;
          if (!reads.includes(name) && ++changes > left) throw new Error('killed');
          const result = await method.apply(target, args);
          return name === 'create' || name === 'open' ? dying(result) : result;
        };
      },
    });
  return dying(nodeFileSystem());
}

const lock: LockDirectory = async () => async () => {};

async function expectWhole(directory: string): Promise<void> {
  const { store, recovered, warnings } = await openWhole(directory, { files: dyingFiles(Infinity), lock });
  expect(warnings).toEqual([]);
  expect(recovered).toMatchObject([{ shard: SHARD, image: meta(50) }]);
  expect(indexes(recovered[0]?.entries ?? [])).toEqual(indexes(entries(51, 60)));
  expect(await imageText(store)).toBe('50:state-1,state-2');
  await store.close();
}

describe('images of an earlier version', () => {
  test('are taken over at the first start', async () => {
    const directory = await oldDirectory();
    for (const _ of ['first', 'second']) await expectWhole(directory);
    expect(readdirSync(join(directory, 'images'))).toEqual(['7.1.image']);
    expect(readdirSync(join(directory, 'set-aside', '1', 'images'))).toContain('CURRENT');
  });

  test('are taken over after a kill at any write of the conversion', async () => {
    const original = await oldDirectory();
    let writes = 0;
    for (let isDone = false; !isDone; writes++) {
      const directory = temporaryDirectory();
      cpSync(original, directory, { recursive: true });
      await expect(openWhole(directory, { files: dyingFiles(writes), lock })).rejects.toThrow('killed');
      const names = readdirSync(directory);
      isDone = names.includes('set-aside') && !names.includes('images.new') && !names.includes('moves');
      await expectWhole(directory);
    }
    expect(writes).toBeGreaterThan(20);
  });

  test('keep the earlier program out, and stay when someone starts it all the same', async () => {
    const directory = await oldDirectory();
    await expectWhole(directory);
    // That program refuses any identity but of version 1, after it has opened its database.
    expect(readFileSync(join(directory, 'identity'), 'utf8')).toContain('"version":2');
    const level = new Level(join(directory, 'images'));
    await level.open();
    await level.close();
    await expectWhole(directory);
  });

  test('stay as they are while the earlier program runs', async () => {
    const directory = await oldDirectory();
    const level = new Level(join(directory, 'images'));
    await level.open();
    await expect(openWhole(directory)).rejects.toThrow('another process uses it; stop that one first');
    await level.close();
    await expectWhole(directory);
  });

  test('do not count as damaged when the database fails for another reason', async () => {
    const directory = await oldDirectory();
    const file = join(directory, 'images', 'LOCK');
    rmSync(file);
    mkdirSync(file);
    await expect(openWhole(directory)).rejects.toThrow("can't be converted");
    rmSync(file, { recursive: true });
    await expectWhole(directory);
  });

  test.each(['CURRENT', 'MANIFEST'])(
    'cost nothing when their %s is gone: the segments hold the log',
    async (file) => {
      const directory = await oldDirectory();
      for (const name of readdirSync(join(directory, 'images'))) {
        if (name.startsWith(file)) rmSync(join(directory, 'images', name));
      }
      const { store, recovered, warnings } = await openWhole(directory);
      expect(warnings.length).toBeGreaterThan(0);
      expect(indexes(recovered[0]?.entries ?? [])).toEqual(indexes(entries(1, 60)));
      await store.close();
    },
  );
});
