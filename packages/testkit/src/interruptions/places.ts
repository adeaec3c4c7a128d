import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { callStack, productFile } from './call-stack.ts';
import { LATE_READERS } from './late-readers.ts';
import type { LateRead } from './state-watch.ts';

/** These files yield for their callers. */
const MECHANISM = /^broker\/(runtime|partition\/leader\/term)\//;
/** A line that can yield. The stack finds other forms too, but only if a run reaches them. */
const YIELD =
  /\b(slices|background)\??\.over\b|\b(slices|timeSlices\(.*\))\.(each|run)\(|\bawait [^(]*\.(each|walk)\(/;

/** Collects over many runs where walks have yielded, and which code has read a state too late. */
export class Places {
  /** By file and line: whether a walk has yielded there. */
  readonly #hasYielded = new Map<string, boolean>();
  readonly #lateReaders = new Map<string, LateRead>();

  /** Call it while a walk asks whether its slice is over. */
  asked(yields: boolean): void {
    const frame = callStack().find(({ file }) => !MECHANISM.test(file));
    if (frame === undefined) return;
    const place = `${frame.file}:${frame.line}`;
    if (yields || !this.#hasYielded.has(place)) this.#hasYielded.set(place, yields);
  }

  readLate(read: LateRead): void {
    this.#lateReaders.set(read.reader, read);
  }

  /** It needs the built packages, and gives the lines of their files. */
  report(): string {
    const all = [...new Set([...writtenPlaces(), ...this.#hasYielded.keys()])];
    const reads = [...this.#lateReaders.values()];
    const lists = {
      Yielded: all.filter((place) => this.#hasYielded.get(place) === true),
      'Reached, but never yielded': all.filter((place) => this.#hasYielded.get(place) === false),
      'Never reached': all.filter((place) => !this.#hasYielded.has(place)),
      'Read the state after the term': reads.map(({ reader, allowedBy }) =>
        allowedBy === undefined ? `${reader} (not allowed)` : reader,
      ),
      'May read it, but did not': LATE_READERS.filter((entry) =>
        reads.every(({ allowedBy }) => allowedBy !== entry),
      ),
    };
    return Object.entries(lists)
      .map(([title, list]) => [`${title}: ${list.length}`, ...list.sort()].join('\n  '))
      .join('\n');
  }
}

function* writtenPlaces(): Generator<string> {
  for (const name of ['broker', 'multiraft']) {
    const folder = fileURLToPath(new URL(`../../../${name}/dist`, import.meta.url));
    for (const entry of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
      const path = join(folder, entry);
      const file = productFile(path);
      if (!path.endsWith('.js') || file === undefined || MECHANISM.test(file)) continue;
      for (const [at, line] of readFileSync(path, 'utf8').split('\n').entries())
        if (YIELD.test(line) && !/^\s*[/*]/.test(line)) yield `${file}:${at + 1}`;
    }
  }
}
