import type { Writable } from 'node:stream';
import { safe, splitAtCommand, visible } from './text.ts';

/** Where a command's output goes: results to stdout, everything else to stderr. */
export interface Terminal {
  readonly stdout: Writable & { readonly isTTY?: boolean; readonly columns?: number };
  readonly stderr: Writable & { readonly isTTY?: boolean; readonly columns?: number };
  readonly env: Readonly<Record<string, string | undefined>>;
  /**
   * Calls `task` when the user interrupts, instead of ending the process; the returned function
   * cancels that. A second interruption ends the process.
   */
  readonly onInterrupt?: ((task: () => void) => () => void) | undefined;
  /** Asks the user, and resolves with the answer. Absent if nobody can answer, as in a script. */
  readonly ask?: ((question: string) => Promise<string>) | undefined;
}

/**
 * Writes, and waits if the reader is slower. Throws or rejects with {@link BrokenPipe} if the
 * reader has gone.
 */
export function write(stream: Writable, text: string | Uint8Array): Promise<void> | undefined {
  if (stream.destroyed || stream.errored !== null) throw new BrokenPipe();
  if (stream.write(text)) return undefined;
  return new Promise((resolve, reject) => {
    const settle = (): void => {
      stream.off('drain', settle);
      stream.off('error', fail);
      stream.off('close', fail);
      resolve();
    };
    const fail = (): void => {
      stream.off('drain', settle);
      reject(new BrokenPipe());
    };
    stream.once('drain', settle);
    stream.once('error', fail);
    stream.once('close', fail);
  });
}

/** Nobody reads the output any more, as after `seriatim read … | head`. This is not a failure. */
export class BrokenPipe extends Error {}

/** Writes a JSON value as one line to stdout. */
export function writeJson(terminal: Terminal, value: unknown): Promise<void> | undefined {
  return write(terminal.stdout, `${JSON.stringify(value)}\n`);
}

/**
 * Writes lines to stderr, and escapes their control characters. On a terminal it also shows
 * invisible characters, and breaks long lines.
 */
export function note(terminal: Terminal, text: string): void {
  const { columns = 0, isTTY } = terminal.stderr;
  const lines = text
    .split('\n')
    .map((line) => safe(isTTY === true ? visible(line) : line))
    .map((line) => (columns > 0 ? fitted(line, columns) : line));
  terminal.stderr.write(`${lines.join('\n')}\n`);
}

/** A command after a colon gets its own line and stays whole, so that people can paste it. */
function fitted(line: string, width: number): string {
  if (line.length <= width) return line;
  const [words = '', ...commands] = splitAtCommand(line);
  const lines = words.match(new RegExp(`\\S.{0,${width - 1}}(?= |$)|\\S+`, 'g')) ?? [];
  return [...lines, ...commands.map((command) => `  ${command}`)].join('\n');
}

/** The beginning of a line of progress, such as `42%: `. Empty if the `fraction` is not known. */
export function percent(fraction: number | null): string {
  return fraction === null ? '' : `${Math.floor(100 * Math.min(1, fraction))}%: `;
}

const BAR_WIDTH = 20;

/**
 * Shows the progress of a command on stderr. On a terminal it rewrites one line; otherwise it
 * writes a line every five seconds.
 */
export class Progress {
  readonly #terminal: Terminal;
  readonly #pause: number;
  #shownAt: number;
  #shown = false;

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
    this.#pause = terminal.stderr.isTTY === true ? 250 : 5000;
    this.#shownAt = performance.now();
  }

  /** Calls `text` only if it is time to show the progress again. */
  show(text: () => string): void {
    const now = performance.now();
    if (now - this.#shownAt < this.#pause) return;
    this.#shownAt = now;
    this.#shown = true;
    const tty = this.#terminal.stderr.isTTY === true;
    const line = safe(text());
    this.#terminal.stderr.write(tty ? `\r${line}\u001b[K` : `${line}\n`);
  }

  /** Shows how many of `total` things are done, on a terminal with a bar. */
  bar(done: number, total: number, what: string): void {
    this.show(() => {
      const text = `${done.toLocaleString('en')} of ${total.toLocaleString('en')} ${what}`;
      const filled = '#'.repeat(Math.round(BAR_WIDTH * Math.min(1, done / total)));
      return this.#terminal.stderr.isTTY === true ? `[${filled.padEnd(BAR_WIDTH, '.')}] ${text}` : text;
    });
  }

  end(): void {
    if (this.#shown && this.#terminal.stderr.isTTY === true) this.#terminal.stderr.write('\r\u001b[K');
  }
}
