import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ShardId } from '@seriatim/multiraft';
import type { Index, Term } from '@seriatim/raft';
import { describe, expect, test } from 'vitest';
import { nodeFileSystem } from '../../src/files/node-file-system.ts';
import { OwnedFiles } from '../../src/files/owned-files.ts';
import { StorageError } from '../../src/files/ports.ts';
import { ImageStore } from '../../src/images/image-store.ts';
import { configuration, REPLICA, SHARD, temporaryDirectory } from '../support/fixture.ts';
import { watchedReads } from '../support/watched-reads.ts';

const files = nodeFileSystem();
const meta = (index: number) => ({ index: index as Index, term: 2 as Term, configuration });
const none = { first: 1 as Index, endOffset: -1 };

async function put(
  images: ImageStore,
  index: number,
  chunks: readonly string[],
  shard: ShardId = SHARD,
): Promise<void> {
  const writer = images.write({ shard, replica: REPLICA, meta: meta(index) });
  for (const chunk of chunks) await writer.add(Buffer.from(chunk));
  await images.adopt(await writer.complete(none));
}

async function text(images: ImageStore, shard: ShardId = SHARD): Promise<string | undefined> {
  const read = images.read(shard);
  if (read === null) return undefined;
  let all = `${read.footer.meta.index}:`;
  for await (const chunk of read.chunks) all += Buffer.from(chunk).toString();
  return all;
}

describe('ImageStore', () => {
  test('keeps one generation per shard: the one before goes when the next is complete', async () => {
    const directory = temporaryDirectory();
    const { images } = await ImageStore.open(files, directory);
    await put(images, 5, ['a', 'b']);
    await put(images, 8, ['c'], 9 as ShardId);
    await put(images, 7, ['d', 'e', 'f']);
    expect(await text(images)).toBe('7:def');
    expect(readdirSync(directory)).toEqual(['7.2.image', '9.1.image']);
    const { images: again, damage } = await ImageStore.open(files, directory);
    expect(damage).toEqual([]);
    expect(await text(again)).toBe('7:def');
    expect(await text(again, 9 as ShardId)).toBe('8:c');
  });

  test('an image broken off at any point leaves the one before, and no rest of itself', async () => {
    const directory = temporaryDirectory();
    const killed = new OwnedFiles(files);
    const { images } = await ImageStore.open(killed.files, directory);
    await put(images, 5, ['old']);
    const writer = images.write({ shard: SHARD, replica: REPLICA, meta: meta(9) });
    const big = Buffer.alloc(64 * 1024);
    for (let i = 0; i < 20; i++) await writer.add(big);
    await killed.close();
    expect(readdirSync(directory)).toEqual(['7.1.image', '7.2.image.new']);
    const { images: again, damage } = await ImageStore.open(files, directory);
    expect(damage).toEqual([]);
    expect(await text(again)).toBe('5:old');
    expect(readdirSync(directory)).toEqual(['7.1.image']);
  });

  test.each([
    { isPaced: true, isWritten: true },
    { isPaced: false, isWritten: false },
  ])('256 KiB of an image are written at once only if it is paced: %o', async ({ isPaced, isWritten }) => {
    const directory = temporaryDirectory();
    const { images } = await ImageStore.open(files, directory);
    const writer = images.write({ shard: SHARD, replica: REPLICA, meta: meta(9) });
    for (let i = 0; i < 4; i++) await writer.add(Buffer.alloc(64 * 1024), isPaced);
    expect(readdirSync(directory)).toEqual(isWritten ? ['7.1.image.new'] : []);
    await writer.abort();
  });

  test('complete but not yet adopted, the newer one is taken', async () => {
    const directory = temporaryDirectory();
    const { images } = await ImageStore.open(files, directory);
    await put(images, 5, ['old']);
    const writer = images.write({ shard: SHARD, replica: REPLICA, meta: meta(9) });
    await writer.add(Buffer.from('new'));
    await writer.complete(none);
    const { images: again } = await ImageStore.open(files, directory);
    expect(await text(again)).toBe('9:new');
    expect(readdirSync(directory)).toEqual(['7.2.image']);
  });

  test('damage to any bit makes the older image the newest, is told, and deletes nothing', async () => {
    const directory = temporaryDirectory();
    const { images } = await ImageStore.open(files, directory);
    await put(images, 5, ['old']);
    const writer = images.write({ shard: SHARD, replica: REPLICA, meta: meta(9) });
    for (const chunk of ['ne', 'w']) await writer.add(Buffer.from(chunk));
    await writer.complete(none);
    const path = join(directory, '7.2.image');
    const sound = readFileSync(path);
    for (let bit = 0; bit < sound.length * 8; bit += 3) {
      const flipped = Buffer.from(sound);
      flipped[bit >> 3] = (flipped[bit >> 3] ?? 0) ^ (1 << (bit & 7));
      writeFileSync(path, flipped);
      const { images: again, damage } = await ImageStore.open(files, directory);
      expect(damage, `bit ${bit}`).toEqual([`${path}: damaged, it is not used`]);
      expect(await text(again)).toBe('5:old');
      expect(readFileSync(path).equals(flipped)).toBe(true);
    }
    writeFileSync(path, sound);
    expect(await text((await ImageStore.open(files, directory)).images)).toBe('9:new');
  });

  /** Reads of one file fail, the first `count` of them. */
  const failing = (path: string, count: number): typeof files => ({
    ...files,
    open: async (opened, mode) => {
      const file = await files.open(opened, mode);
      if (opened !== path) return file;
      const read = file.read.bind(file);
      return Object.assign(file, {
        read: async (position: number, length: number) => {
          if (count-- > 0) throw new StorageError('io', 'EIO');
          return read(position, length);
        },
      });
    },
  });

  test('reads several chunks at a time, whatever their sizes', async () => {
    const watched = watchedReads('.image');
    const { images } = await ImageStore.open(watched.files, temporaryDirectory());
    const chunks = Array.from({ length: 40 }, (_, at) => String(at % 10).repeat(65_536 - (at % 3) * 30_000));
    await put(images, 5, chunks);
    expect((await text(images)) === `5:${chunks.join('')}`).toBe(true);
    expect(watched.reads.length).toBeLessThanOrEqual(4);
  });

  test('a disk that fails for a moment costs no image', async () => {
    const directory = temporaryDirectory();
    const { images } = await ImageStore.open(files, directory);
    await put(images, 5, ['state']);
    const { images: again, damage } = await ImageStore.open(
      failing(join(directory, '7.1.image'), 2),
      directory,
    );
    expect(damage).toEqual([]);
    expect(await text(again)).toBe('5:state');
  });

  test('an image that can not be read is not used, and stays until a newer one is durable', async () => {
    const directory = temporaryDirectory();
    const { images } = await ImageStore.open(files, directory);
    await put(images, 5, ['state']);
    const path = join(directory, '7.1.image');
    const { images: without, damage } = await ImageStore.open(
      failing(path, Number.POSITIVE_INFINITY),
      directory,
    );
    expect(damage).toEqual([`${path}: can't be read (EIO), it is not used`]);
    expect(await text(without)).toBe(undefined);
    // The disk works again at the next start.
    expect(await text((await ImageStore.open(files, directory)).images)).toBe('5:state');
    await put(without, 9, ['newer']);
    expect(readdirSync(directory)).toEqual(['7.2.image']);
  });

  test('a chunk in the place of another is damage', async () => {
    const directory = temporaryDirectory();
    const { images } = await ImageStore.open(files, directory);
    await put(images, 5, ['aa', 'bb']);
    const path = join(directory, '7.1.image');
    const bytes = readFileSync(path);
    bytes.copy(bytes, 10, 0, 10);
    writeFileSync(path, bytes);
    await expect(text(images)).rejects.toMatchObject({ name: 'StorageError', code: 'io' });
    expect((await ImageStore.open(files, directory)).images.newest(SHARD)).toBeUndefined();
  });

  test('an image that is being read can be read to its end when a newer one takes its place', async () => {
    const directory = temporaryDirectory();
    const { images } = await ImageStore.open(files, directory);
    await put(images, 5, ['a', 'b', 'c']);
    const read = images.read(SHARD);
    let all = '';
    for await (const chunk of read?.chunks ?? []) {
      all += Buffer.from(chunk).toString();
      if (all === 'a') await put(images, 6, ['new']);
    }
    expect(all).toBe('abc');
    expect(readdirSync(directory)).toEqual(['7.2.image']);
  });
});
