import { writeSync } from 'node:fs';

/** Bytes that wait for a slow reader. Further lines are dropped. */
export const WAITING_BYTES_MAX: number = 4 * 1024 * 1024;
const RETRY_MILLISECONDS = 20;
/** How long a process that ends waits for a slow reader. */
const EXIT_MILLISECONDS = 1_000;
const LINE_FEED = 0x0a;

/**
 * Writes lines to a file descriptor, and never throws. If the device is full or the reader has
 * gone, it drops the line, and tries again with the next one. If a pipe is full, the lines wait.
 */
export class LineOutput {
  readonly #writeBytes: (bytes: Buffer) => number;
  readonly #waiting: Buffer[] = [];
  #waitingBytes = 0;
  #retry: NodeJS.Timeout | null = null;
  /** True while the output ends in the middle of a line. */
  #isInLine = false;
  #dropped = 0;

  /** `writeBytes` returns how many bytes it has written, and throws like `writeSync`. */
  constructor(writeBytes: (bytes: Buffer) => number) {
    this.#writeBytes = writeBytes;
  }

  /** Lines that were dropped since the last line that was accepted. */
  get dropped(): number {
    return this.#dropped;
  }

  /** `line` must end with a line break. It is written before this returns, unless it must wait. */
  write(line: string): void {
    if (this.#waitingBytes >= WAITING_BYTES_MAX) {
      this.#dropped++;
      return;
    }
    // End the remains of a dropped line, so that they don't spoil this one.
    const followsRemains = this.#isInLine && this.#waiting.length === 0;
    const bytes = Buffer.from(followsRemains ? `\n${line}` : line);
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    if (this.#retry !== null || this.#flush()) this.#dropped = 0;
    if (this.#retry === null) this.#retryLater();
  }

  /** Writes until the pipe is full. Returns false if it had to drop the waiting lines. */
  #flush(): boolean {
    try {
      for (let [bytes] = this.#waiting; bytes !== undefined; [bytes] = this.#waiting) {
        const written = this.#writeBytes(bytes);
        if (written === 0) break;
        this.#waitingBytes -= written;
        this.#isInLine = bytes[written - 1] !== LINE_FEED;
        if (written < bytes.length) this.#waiting[0] = bytes.subarray(written);
        else this.#waiting.shift();
      }
      return true;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'EAGAIN' || code === 'EBUSY') return true;
      this.#dropped += this.#waiting.splice(0).length;
      this.#waitingBytes = 0;
      return false;
    }
  }

  #retryLater(): void {
    if (this.#waiting.length === 0) return;
    this.#retry = setTimeout(() => {
      this.#retry = null;
      this.#flush();
      this.#retryLater();
    }, RETRY_MILLISECONDS).unref();
  }

  /** Blocks until no line waits, at most for a second. For a process that ends. */
  finish(): void {
    const never = new Int32Array(new SharedArrayBuffer(4));
    for (let waited = 0; waited < EXIT_MILLISECONDS; waited += RETRY_MILLISECONDS) {
      this.#flush();
      if (this.#waiting.length === 0) return;
      Atomics.wait(never, 0, 0, RETRY_MILLISECONDS);
    }
  }
}

let errorDescriptor = 2;

/** The stderr of this process. All lines of a node go through it, so that they keep their order. */
export const standardError: LineOutput = new LineOutput((bytes) => writeSync(errorDescriptor, bytes));

/** Makes {@link standardError} write to another file descriptor. */
export function redirectStandardError(descriptor: number): void {
  errorDescriptor = descriptor;
}

let isGuarded = false;

/** Keeps a full device, a closed pipe or a slow reader from ending or blocking this process. */
export function guardStandardStreams(): void {
  if (isGuarded) return;
  isGuarded = true;
  // The first use of such a stream also makes its pipe non-blocking.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  process.on('exit', () => standardError.finish());
}
