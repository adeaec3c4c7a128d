import { Buffer } from 'node:buffer';
import { type FileHandle, open } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import type { Notify } from './parser.ts';
import { CHUNK_BYTES } from './unpacked.ts';

/** Matches the last bytes as Latin-1. In UTF-16 LE, a zero byte follows the line end. */
const LINE_END = /[\r\n]\0?$/;

/** A regular file that is read several times. Each pass gives only the bytes of the first pass. */
export class RepeatableFile {
  readonly #path: string;
  readonly #notify: Notify;
  /** The chunks of the first complete pass. */
  #known: readonly { readonly length: number; readonly checksum: number }[] | null = null;

  constructor(path: string, notify: Notify) {
    this.#path = path;
    this.#notify = notify;
  }

  /** Throws in place of the first chunk that differs, or if the last line has grown. */
  async *chunks(): AsyncGenerator<Buffer, void, void> {
    const file = await open(this.#path);
    try {
      yield* this.#known === null ? this.#first(file) : this.#again(file);
    } finally {
      await file.close();
    }
  }

  async *#first(file: FileHandle): AsyncGenerator<Buffer, void, void> {
    const known = [];
    for (;;) {
      const chunk = await nextBytes(file, CHUNK_BYTES);
      if (chunk.length === 0) break;
      known.push({ length: chunk.length, checksum: crc32(chunk) });
      yield chunk;
    }
    this.#known = known;
  }

  async *#again(file: FileHandle): AsyncGenerator<Buffer, void, void> {
    let tail = '';
    for (const { length, checksum } of this.#known ?? []) {
      const chunk = await nextBytes(file, length);
      if (chunk.length < length) throw this.#changed('it is shorter');
      if (crc32(chunk) !== checksum) throw this.#changed('it has other content');
      tail = tail.slice(-1) + chunk.subarray(-2).toString('latin1');
      yield chunk;
    }
    if ((await nextBytes(file, 1)).length === 0) return;
    if (tail !== '' && !LINE_END.test(tail))
      throw this.#changed('it is longer, and its last line had no line end');
    this.#notify(`warning: ${this.#path} has grown since it was checked. Its later lines are not imported.`);
  }

  #changed(how: string): Error {
    return new Error(
      `${this.#path} has changed since it was checked: ${how}. Import a file only when it is complete.`,
    );
  }
}

/** Gives fewer bytes only at the end of the file. */
async function nextBytes(file: FileHandle, length: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(length);
  let filled = 0;
  while (filled < length) {
    const { bytesRead } = await file.read(bytes, filled, length - filled, null);
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return bytes.subarray(0, filled);
}
