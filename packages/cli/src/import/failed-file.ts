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

/** The file of `--failed`, which gets the lines that are not stored. */
export class FailedFile {
  /** The first record that was appended. */
  first: InputRecord | undefined;
  /** Where the file's earlier content is, if {@link close} has kept it. */
  earlier: string | undefined;
  readonly #descriptor: number;
  /** The file that {@link close} replaces, and the stem of the names beside it. */
  readonly #replaced: { readonly path: string; readonly stem: string } | null = null;

  /**
   * Creates or empties the file. A pipe might be reading that file, as in `cat FILE |`. So with
   * `isPiped`, a file that has content stays as it is until {@link close}.
   */
  constructor(path: string, isPiped = false) {
    const stats = isPiped ? statSync(path, { throwIfNoEntry: false }) : undefined;
    if (stats?.isFile() !== true || stats.size === 0) {
      this.#descriptor = openSync(path, 'w');
      return;
    }
    const real = realpathSync(path);
    this.#replaced = { path: real, stem: `${real}.${randomBytes(3).toString('hex')}` };
    this.#descriptor = openSync(`${this.#replaced.stem}.new`, 'wx', stats.mode);
  }

  append(records: readonly InputRecord[]): void {
    this.first ??= records[0];
    appendFileSync(this.#descriptor, Buffer.concat(records.flatMap(({ value }) => [value, NEWLINE])));
  }

  /** Appends the bytes of a file. This also keeps the lines that the reader refuses. */
  async appendFile(path: string): Promise<void> {
    for await (const chunk of createReadStream(path)) appendFileSync(this.#descriptor, chunk as Buffer);
  }

  /** `isComplete`: the file has every line that is not stored, so its earlier content can go. */
  close(isComplete: boolean): void {
    closeSync(this.#descriptor);
    if (this.#replaced === null) return;
    const { path, stem } = this.#replaced;
    if (!isComplete) {
      renameSync(path, `${stem}.old`);
      this.earlier = `${stem}.old`;
    }
    renameSync(`${stem}.new`, path);
  }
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
