import { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import {
  appendFileSync,
  closeSync,
  createReadStream,
  fstatSync,
  openSync,
  realpathSync,
  renameSync,
  statSync,
} from 'node:fs';
import { resolve } from 'node:path';
import type { InputRecord } from '../input/records.ts';

const NEWLINE = Buffer.from('\n');
/** Such a path leads to a file that the shell has opened for output. */
const DESCRIPTOR = /^\/dev\/(?:std|fd\/)/;

/** The file of `--failed`, which gets the lines that are not stored. */
export class FailedFile {
  /** The first record that was appended. */
  first: InputRecord | undefined;
  readonly #descriptor: number;

  /** Creates or empties the file. */
  constructor(path: string) {
    this.#descriptor = openSync(path, 'w');
  }

  append(records: readonly InputRecord[]): void {
    this.first ??= records[0];
    appendFileSync(this.#descriptor, Buffer.concat(records.flatMap(({ value }) => [value, NEWLINE])));
  }

  /** Appends the bytes of a file. This also keeps the lines that the reader refuses. */
  async appendFile(path: string): Promise<void> {
    for await (const chunk of createReadStream(path)) appendFileSync(this.#descriptor, chunk as Buffer);
  }

  close(): void {
    closeSync(this.#descriptor);
  }
}

/**
 * Renames a file that has content, puts an empty file in its place, and returns the new name. A
 * program that has the file open, as in `cat FILE |`, goes on reading the content.
 */
export function setAside(path: string): string | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats?.isFile() !== true || stats.size === 0 || DESCRIPTOR.test(path)) return undefined;
  const real = realpathSync(path);
  // With a fixed name, a second run would replace what the first run has kept.
  const earlier = `${real}.${randomBytes(4).toString('hex')}.old`;
  renameSync(real, earlier);
  closeSync(openSync(real, 'w', stats.mode));
  return earlier;
}

/** True if writing to `path` would destroy `input`: also through a link, or a redirection. */
export function isInput(path: string, input: string): boolean {
  if (resolve(path) === resolve(input)) return true;
  const options = { bigint: true, throwIfNoEntry: false } as const;
  const target = statSync(path, options);
  if (target?.isFile() !== true) return false;
  const source = input === '-' ? fstatSync(0, options) : statSync(input, options);
  return source?.dev === target.dev && source.ino === target.ino;
}
