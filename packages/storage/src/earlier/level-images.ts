/**
 * Converts images that an earlier release kept in LevelDB. They are copied into files when such a
 * directory is first opened.
 */
import { join } from 'node:path/posix';
import { crc32 } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import type { Level } from 'level';
import { renameTogether } from '../data-directory/atomic-renames.ts';
import type { IdentityKeeper } from '../data-directory/identity.ts';
import { beginSetAside, IMAGES_DIRECTORY } from '../data-directory/set-aside.ts';
import { namesIn } from '../files/file-operations.ts';
import { OwnedFiles } from '../files/owned-files.ts';
import { type FileSystem, StorageError } from '../files/ports.ts';
import { ImageFileWriter, imageNameOf } from '../images/image-file.ts';
import { chunkKey, decodeFooter, type ImageFooter } from '../images/image-format.ts';

type Store = Level<Uint8Array, Uint8Array>;

const CONVERTED_DIRECTORY = 'images.new';
const FOOTERS = { gte: Uint8Array.of(0x66), lt: Uint8Array.of(0x67), reverse: true } as const;
const encodings = { keyEncoding: 'view', valueEncoding: 'view' } as const;

/**
 * Copies all undamaged images and sets the database aside, in one atomic step. Resolves with
 * descriptions of the damage. Does nothing if there is no database.
 */
export async function convertLevelImages(
  files: FileSystem,
  directory: string,
  keeper: IdentityKeeper,
): Promise<readonly string[]> {
  const images = join(directory, IMAGES_DIRECTORY);
  const names = await namesIn(files, images);
  if (!names.some((name) => name === 'CURRENT' || name.startsWith('MANIFEST-'))) return [];
  // The earlier program creates an empty database beside the image files before it refuses them.
  if (names.some((name) => imageNameOf(name) !== null)) return [];
  const converted = join(directory, CONVERTED_DIRECTORY);
  for (const name of await namesIn(files, converted)) await files.unlink(join(converted, name));
  await files.makeDirectory(converted);
  // Without CURRENT LevelDB would begin a new database and remove the tables of the old one.
  const damage = names.includes('CURRENT')
    ? await copyImages(images, files, converted)
    : [`${images}: the file CURRENT is missing`];
  await keeper.update({ isConverted: true });
  const aside = await beginSetAside(files, directory, keeper.current);
  const renames = [
    { from: IMAGES_DIRECTORY, to: join(aside, IMAGES_DIRECTORY) },
    { from: CONVERTED_DIRECTORY, to: IMAGES_DIRECTORY },
  ];
  await renameTogether(files, directory, keeper, renames, {});
  return damage;
}

async function copyImages(from: string, files: FileSystem, to: string): Promise<readonly string[]> {
  const level = await import('level');
  const store: Store = new level.Level<Uint8Array, Uint8Array>(from, encodings);
  const damage: string[] = [];
  const copied = new Set<ShardId>();
  const owned = new OwnedFiles(files);
  try {
    await store.open();
    // The newest generation of a shard comes first.
    for await (const value of store.values(FOOTERS)) {
      const footer = decodeFooter(value);
      if (footer !== null && copied.has(footer.shard)) continue;
      if (footer !== null && (await copyImage(store, footer, owned.files, to))) copied.add(footer.shard);
      else
        damage.push(
          `${from}: an image of ${footer === null ? 'a shard' : `shard ${footer.shard}`} is damaged`,
        );
    }
  } catch (error) {
    damage.push(`${from}: ${damageOf(error, from)}`);
  } finally {
    await owned.close();
    await store.close();
  }
  return damage;
}

async function copyImage(store: Store, footer: ImageFooter, files: FileSystem, to: string): Promise<boolean> {
  const writer = new ImageFileWriter(files, to, footer, footer.generation);
  for (let number = 0; number < footer.chunkCount; number++) {
    const key = chunkKey(footer, number);
    const value = Buffer.from((await store.get(key)) ?? []);
    const chunk = value.subarray(4);
    if (value.length < 4 || value.readUInt32LE() !== crc32(chunk, crc32(key))) {
      await writer.abort();
      return false;
    }
    await writer.add(chunk);
  }
  await writer.complete(footer.segments);
  return true;
}

/**
 * Returns LevelDB's description of damaged or missing files. Throws for any other failure, such as
 * a full disk or a missing permission: the images are sound then, and the next start copies them.
 */
function damageOf(error: unknown, directory: string): string {
  if (error instanceof StorageError) throw error;
  const { code, message } = (error as LevelError).cause ?? (error as LevelError);
  const isMissing = code === 'LEVEL_IO_ERROR' && /No such file|cannot find/.test(message);
  if (code === 'LEVEL_CORRUPTION' || isMissing) return message;
  const what = code === 'LEVEL_LOCKED' ? 'another process uses it; stop that one first' : message;
  throw new StorageError('io', `${directory} can't be converted: ${what}`, error);
}

interface LevelError {
  readonly code?: string;
  readonly message: string;
  readonly cause?: { readonly code?: string; readonly message: string };
}
