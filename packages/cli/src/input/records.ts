import { Buffer } from 'node:buffer';
import { createReadStream, statSync } from 'node:fs';
import { Readable } from 'node:stream';
import { ChunkDecoder, standardEncoding } from '@seriatim/protocol/text';
import { UsageError } from '../options/usage.ts';
import type { TableOptions } from './csv-header.ts';
import { CsvParser } from './csv-parser.ts';
import { JsonParser } from './json-parser.ts';
import {
  CARRIAGE_RETURN,
  InputError,
  type InputRecord,
  lineEnds,
  type Notify,
  type Parser,
  RECORD_BYTES_MAX,
  restOfLineEnd,
  shown,
  tooLong,
} from './parser.ts';
import { RepeatableFile } from './repeatable-file.ts';
import { CHUNK_BYTES, unpacked } from './unpacked.ts';

export { InputError, type InputRecord };

/** A file, and how to read it. Without the optional fields, the content decides. */
export interface InputOptions extends TableOptions {
  /** `-` is standard input. */
  readonly file: string;
  readonly encoding?: string | undefined;
  readonly format?: 'json' | 'csv' | undefined;
}

/** The options that imply CSV. */
export const TABLE_OPTIONS = ['separator', 'headerLine', 'quoting'] as const;

/** Writes an option's name as the user types it. */
export function flagOf(option: string): string {
  return `--${option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}

/** A batch ends when its values reach this size. Short rows under a wide header grow a lot. */
const BATCH_BYTES_MAX = 1024 * 1024;

/** The records of a file: JSON or CSV, in any encoding, and packed with gzip or not. */
export class Input {
  /** True for a regular file: each call of {@link batches} reads the same bytes, or throws. */
  readonly isRepeatable: boolean;
  readonly #options: InputOptions;
  readonly #said = new Set<string>();
  readonly #notify: Notify;
  readonly #size: number;
  readonly #file: RepeatableFile | null;
  #stream: Readable | null = null;
  #bytesRead = 0;

  /**
   * `notify` gets each sentence once, however often the file is read.
   *
   * @throws UsageError for an unknown encoding or an invalid separator.
   */
  constructor(options: InputOptions, notify: Notify = () => {}) {
    this.#notify = (text) => {
      if (!this.#said.has(text)) notify(text);
      this.#said.add(text);
    };
    const { file, encoding } = options;
    try {
      standardEncoding(encoding);
    } catch (error) {
      throw new UsageError((error as Error).message);
    }
    const misplaced = TABLE_OPTIONS.find((name) => options[name] !== undefined);
    if (misplaced !== undefined && options.format === 'json') {
      throw new UsageError(`${flagOf(misplaced)} is for CSV, and not for --format json`);
    }
    this.#options = { ...options, separator: separatorOf(options) };
    // On some systems, all readers of an inherited descriptor share one position.
    const isInherited = /^(?:-$|\/dev\/stdin$|\/dev\/fd\/)/.test(file);
    const stats = isInherited ? undefined : statSync(file, { throwIfNoEntry: false });
    if (stats?.isDirectory()) throw new InputError(1, `${file} is a folder, and not a file`);
    this.isRepeatable = stats?.isFile() ?? false;
    this.#file = this.isRepeatable ? new RepeatableFile(file, this.#notify) : null;
    this.#size = stats?.size ?? 0;
  }

  /** See {@link recordsOf}. A file that can't be opened gives the system's error. */
  async *batches(): AsyncGenerator<readonly InputRecord[], void, void> {
    const stream = this.#open();
    this.#stream = stream;
    this.#bytesRead = 0;
    try {
      yield* recordsOf(this.#counted(stream), this.#options, this.#notify);
    } finally {
      stream.destroy();
    }
  }

  /** The sentences that `notify` has got so far. */
  notes(): readonly string[] {
    return [...this.#said];
  }

  /** The share of the file's bytes that is read, from 0 to 1. Null if the size is unknown. */
  fraction(): number | null {
    return this.isRepeatable && this.#size > 0 ? Math.min(1, this.#bytesRead / this.#size) : null;
  }

  /** Stops reading. If {@link batches} waits for input, it rejects. */
  close(): void {
    this.#stream?.destroy();
  }

  #open(): Readable {
    if (this.#file !== null) return Readable.from(this.#file.chunks(), { highWaterMark: 0 });
    const { file } = this.#options;
    return file === '-' ? process.stdin : createReadStream(file, { highWaterMark: CHUNK_BYTES });
  }

  async *#counted(stream: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void, void> {
    for await (const chunk of stream) {
      this.#bytesRead += chunk.length;
      yield chunk;
    }
  }
}

function separatorOf({ separator }: InputOptions): string | undefined {
  if (separator === undefined) return undefined;
  if (/^(?:tab|\\t)$/i.test(separator)) return '\t';
  if (/^[^"\r\n]$/u.test(separator)) return separator;
  throw new UsageError(`--separator must be one character or the word tab, and not ${shown(separator)}`);
}

/**
 * Yields the records of each chunk as soon as the chunk is there. No batch is empty.
 *
 * @throws InputError at the first fault, after it has yielded the records before the fault.
 */
export async function* recordsOf(
  source: AsyncIterable<Buffer>,
  options: Omit<InputOptions, 'file'>,
  notify: Notify = () => {},
): AsyncGenerator<readonly InputRecord[], void, void> {
  const reader = new ChunkReader(options, notify);
  try {
    for await (const chunk of unpacked(source)) yield* batched(reader.read(chunk, false));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (!code?.startsWith('Z_')) throw error;
    const line = reader.lastLine();
    throw new InputError(line, `the gzip data is cut off or damaged at or after line ${line}: ${message}`);
  }
  yield* batched(reader.read(Buffer.alloc(0), true));
}

function* batched(records: Iterable<InputRecord>): Generator<readonly InputRecord[], void, void> {
  let batch: InputRecord[] = [];
  let bytes = 0;
  try {
    for (const record of records) {
      batch.push(record);
      bytes += record.value.length;
      if (bytes < BATCH_BYTES_MAX) continue;
      const full = batch;
      batch = [];
      bytes = 0;
      yield full;
    }
  } finally {
    // If `records` throws, the caller gets this batch first, and then the error.
    if (batch.length > 0) yield batch;
  }
}

/** Decodes chunks, chooses the parser, and keeps the bytes that the parser has not consumed. */
class ChunkReader {
  readonly #options: Omit<InputOptions, 'file'>;
  readonly #notify: Notify;
  /** Made at the first chunk, which {@link unpacked} makes long enough for a byte order mark. */
  #decoder: ChunkDecoder | null = null;
  #parser: Parser | null = null;
  #rest: Buffer = Buffer.alloc(0);
  /** The last consumed byte is a CR, so the next bytes can belong to the same line end. */
  #isAfterReturn = false;

  constructor(options: Omit<InputOptions, 'file'>, notify: Notify) {
    this.#notify = notify;
    this.#options = options;
  }

  lastLine(): number {
    return (this.#parser?.line ?? 1) + lineEnds(this.#rest);
  }

  *read(chunk: Buffer, isLastChunk: boolean): Generator<InputRecord, void, void> {
    this.#decoder ??= new ChunkDecoder(chunk, this.#options.encoding);
    const { text, fault } = this.#decoder.read(chunk, isLastChunk);
    const utf8 = Buffer.from(text);
    const isLast = isLastChunk && fault === null;
    const all = this.#rest.length === 0 ? utf8 : Buffer.concat([this.#rest, utf8]);
    const start = this.#isAfterReturn ? restOfLineEnd(all, 0) : 0;
    // The second of two CRs waits: only the next byte shows whether it ends an empty line.
    const followsReturn = all.length > 1 ? all.at(-2) === CARRIAGE_RETURN : this.#isAfterReturn;
    const isWaiting = !isLast && followsReturn && all.at(-1) === CARRIAGE_RETURN;
    const bytes = all.subarray(start, all.length - Number(isWaiting));
    this.#parser ??= parserFor(bytes, isLast, this.#options, this.#notify);
    const end = start + (this.#parser === null ? 0 : yield* this.#parser.read(bytes, isLast));
    this.#rest = all.subarray(end);
    if (end > 0) this.#isAfterReturn = all[end - 1] === CARRIAGE_RETURN;
    if (fault !== null) throw undecodable(this.lastLine(), fault, isLastChunk);
    if (this.#rest.length > RECORD_BYTES_MAX) throw tooLong(this.#parser?.line ?? 1);
  }
}

/** `isAtEnd`: the fault is in the last bytes of the input. */
function undecodable(line: number, fault: string, isAtEnd: boolean): InputError {
  const example = fault.includes('NUL') ? 'utf-16le' : 'windows-1252';
  const end = isAtEnd ? ' The input ends in this line. Is the file complete?' : '';
  return new InputError(
    line,
    `line ${line} ${fault}. Name the file's encoding with --encoding, such as --encoding ${example}, ` +
      `or save the file as UTF-8.${end}`,
  );
}

/** Gives null until the text shows its format. A title such as `[Draft]` is no JSON. */
function parserFor(
  bytes: Buffer,
  isLast: boolean,
  options: Omit<InputOptions, 'file'>,
  notify: Notify,
): Parser | null {
  const { format } = options;
  if (format === 'json') return new JsonParser(options);
  if (format === 'csv' || TABLE_OPTIONS.some((name) => options[name] !== undefined))
    return new CsvParser(options, notify);
  const text = bytes.toString().trimStart();
  if (!isLast && /^(?:\[\s*[a-z]{0,4})?$/.test(text)) return null;
  const isJson = /^(?:\{|\[\s*(?:[[\]{"\d-]|true|false|null|$))/.test(text);
  return isJson ? new JsonParser(options) : new CsvParser(options, notify);
}
