import { Buffer } from 'node:buffer';
import { createGunzip, type Gunzip } from 'node:zlib';
import { InputError } from './parser.ts';

/** Bytes that are read or unpacked at a time. */
export const CHUNK_BYTES: number = 256 * 1024;

/** Enough to recognise gzip. No more are awaited, because a live input can have short lines. */
const HEAD_BYTES = 4;
const GZIP = '\x1f\x8b';
const EXPORT = 'Export its data as CSV or JSON.';
const UNPACK = 'Unpack it first.';

/** Files that are no text, by their first bytes. */
const OTHER_FILES = [
  ['PK\x03\x04', 'a zip archive, or a workbook such as .xlsx or .ods. Unpack it, or save the sheet as CSV.'],
  ['\xd0\xcf\x11\xe0', 'an Office file such as .xls. Save the sheet as CSV.'],
  [GZIP, 'packed with gzip twice. Unpack it once.'],
  ['\x28\xb5\x2f\xfd', `packed with zstd. ${UNPACK}`],
  ['\xfd7zX', `packed with xz. ${UNPACK}`],
  ['BZh91AY', `packed with bzip2. ${UNPACK}`],
  ['7z\xbc\xaf', `a 7z archive. ${UNPACK}`],
  ['ustar\0', `a tar archive. ${UNPACK}`, 257],
  ['ustar  \0', `a tar archive. ${UNPACK}`, 257],
  ['%PDF-', `a PDF document. ${EXPORT}`],
  ['PAR1\x15', `a Parquet file. ${EXPORT}`],
  ['Obj\x01', `an Avro file. ${EXPORT}`],
  ['SQLite format 3\0', `an SQLite database. ${EXPORT}`],
] as const;

/** Unpacks the bytes if they begin as gzip does. Refuses the binary formats that it knows. */
export async function* unpacked(
  source: AsyncIterable<Buffer>,
  mayBeGzip = true,
): AsyncGenerator<Buffer, void, void> {
  const chunks = source[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < HEAD_BYTES) {
    const next = await chunks.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  const has = (magic: string, at = 0): boolean => head.toString('latin1', at, at + magic.length) === magic;
  async function* all(): AsyncGenerator<Buffer, void, void> {
    yield head;
    yield* { [Symbol.asyncIterator]: () => chunks };
  }
  if (mayBeGzip && has(GZIP)) return yield* unpacked(gunzipped(all()), false);
  const other = OTHER_FILES.find(([magic, , at]) => has(magic, at));
  if (other !== undefined) throw new InputError(1, `the input is ${other[1]}`);
  yield* all();
}

async function* gunzipped(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void, void> {
  const gunzip = createGunzip({ chunkSize: CHUNK_BYTES });
  const feeding = feed(gunzip, chunks);
  feeding.catch((error: Error) => gunzip.destroy(error));
  yield* gunzip;
  await feeding;
}

/** zlib ends without an error at a zero byte after a member, so this checks the bytes it left. */
async function feed(gunzip: Gunzip, chunks: AsyncIterable<Buffer>): Promise<void> {
  let bytes = 0;
  for await (const chunk of chunks) {
    if (bytes === gunzip.bytesWritten) {
      await new Promise<void>((resolve) => {
        gunzip.once('close', resolve).write(chunk, () => {
          gunzip.off('close', resolve);
          resolve();
        });
      });
    }
    const left = chunk.subarray(Math.max(0, gunzip.bytesWritten - bytes));
    bytes += chunk.length;
    if (left.every((byte) => byte === 0)) continue;
    const message = 'more data follows the zero bytes at its end. Unpack each part separately.';
    throw Object.assign(new Error(message), { code: 'Z_DATA_ERROR' });
  }
  gunzip.end();
}
