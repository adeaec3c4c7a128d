/** A directory tree as one small file. It leaves out the zeros at the end of each journal. */
import { mkdirSync, readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';

/** For each path, the file's size and its first bytes in hex. A directory has null. */
type Archive = Record<string, readonly [size: number, hex: string] | null>;

/** Packs all of `directory` except the files whose path matches `without`. */
export function pack(directory: string, without: RegExp): Buffer {
  const archive: Archive = {};
  for (const path of readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort()) {
    const name = path.replaceAll(sep, '/');
    if (without.test(name)) continue;
    const bytes = statSync(join(directory, path)).isFile() ? readFileSync(join(directory, path)) : null;
    archive[name] = bytes && [bytes.length, bytes.toString('hex', 0, bytes.findLastIndex(Boolean) + 1)];
  }
  const params = { [constants.BROTLI_PARAM_LGWIN]: 24, [constants.BROTLI_PARAM_QUALITY]: 9 };
  return brotliCompressSync(JSON.stringify(archive), { params });
}

/** Writes what {@link pack} returned into `directory`. */
export function unpack(packed: Buffer, directory: string): void {
  const archive = JSON.parse(brotliDecompressSync(packed).toString()) as Archive;
  for (const [name, file] of Object.entries(archive)) {
    const path = join(directory, name);
    mkdirSync(file === null ? path : dirname(path), { recursive: true });
    if (file === null) continue;
    writeFileSync(path, file[1], 'hex');
    truncateSync(path, file[0]);
  }
}
