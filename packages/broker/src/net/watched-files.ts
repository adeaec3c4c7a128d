import { readFile, stat } from 'node:fs/promises';
import type { Clock } from '@seriatim/multiraft';

const LOOK_MILLISECONDS = 500;

/** Files that together give one value. */
export interface FileSet<Value> {
  /** The setting that leads to the files. */
  readonly setting: string;
  readonly paths: readonly string[];
  /** A missing file counts as an empty one. */
  readonly isOptional?: boolean;
  /** Gets the content of each file. Throws if they don't fit together. */
  readonly parse: (contents: readonly Buffer[]) => Value;
}

interface Watch<Value> extends FileSet<Value> {
  value: Value;
  /** The contents behind `value`. Null before the first look. */
  accepted: readonly Buffer[] | null;
  fault: string | null;
}

/** Called when files have changed: with null, or with the reason why the old value stays. */
type OnChange = (paths: readonly string[], fault: string | null) => void;

/**
 * Reads files again and again, and keeps their newest valid values. Unlike events of the file
 * system, this also notices a changed link or mount.
 *
 * A look reads the sets in the order in which they were added, and then changes all values at once.
 * So a content that is renamed from an earlier set to a later one is always in one of them.
 */
export class WatchedFiles {
  readonly #clock: Clock;
  readonly #onChange: OnChange;
  readonly #watches: Watch<unknown>[] = [];
  #cancelLook: (() => void) | null = null;
  #stopped = false;

  constructor(clock: Clock, onChange: OnChange) {
    this.#clock = clock;
    this.#onChange = onChange;
  }

  /** Watches files that must be valid now. Rejects if they are not. */
  async require<Value>(files: FileSet<Value>): Promise<() => Value> {
    try {
      const accepted = await read(files);
      return this.#add({ ...files, accepted, value: files.parse(accepted), fault: null });
    } catch (cause) {
      throw new Error(`${files.setting}: can't use ${files.paths.join(', ')}`, { cause });
    }
  }

  /** Watches files. Their value is `first` until they are valid. */
  async follow<Value>(files: FileSet<Value>, first: Value): Promise<() => Value> {
    const watch: Watch<Value> = { ...files, accepted: null, value: first, fault: null };
    this.#update(watch, await readAgain(watch));
    watch.accepted ??= [];
    return this.#add(watch);
  }

  /** The settings whose files are not valid now. */
  get refused(): string[] {
    return [...new Set(this.#watches.flatMap(({ setting, fault }) => (fault === null ? [] : setting)))];
  }

  stop(): void {
    this.#stopped = true;
    this.#cancelLook?.();
  }

  #add<Value>(watch: Watch<Value>): () => Value {
    this.#watches.push(watch);
    if (this.#cancelLook === null) this.#planLook();
    return () => watch.value;
  }

  #planLook(): void {
    if (!this.#stopped) this.#cancelLook = this.#clock.after(LOOK_MILLISECONDS, () => this.#look());
  }

  async #look(): Promise<void> {
    const found = new Map<Watch<unknown>, readonly Buffer[] | Error>();
    for (const watch of this.#watches) found.set(watch, await readAgain(watch));
    for (const [watch, contents] of found) this.#update(watch, contents);
    this.#planLook();
  }

  #update(watch: Watch<unknown>, contents: readonly Buffer[] | Error): void {
    const { accepted, paths } = watch;
    try {
      if (contents instanceof Error) throw contents;
      if (contents.some((bytes, at) => !accepted?.[at]?.equals(bytes))) {
        watch.value = watch.parse(contents);
        watch.accepted = contents;
        if (accepted !== null) this.#onChange(paths, null);
      }
      watch.fault = null;
    } catch (error) {
      if (String(error) !== watch.fault) this.#onChange(paths, String(error));
      watch.fault = String(error);
    }
  }
}

function read({ paths, isOptional }: FileSet<unknown>): Promise<Buffer[]> {
  const orEmpty = (error: NodeJS.ErrnoException): Buffer => {
    if (isOptional && error.code === 'ENOENT') return Buffer.alloc(0);
    throw error;
  };
  return Promise.all(paths.map((path) => readFile(path).catch(orEmpty)));
}

/** Gives no contents for a pipe, because a second read of it could wait for ever. */
async function readAgain(files: FileSet<unknown>): Promise<readonly Buffer[] | Error> {
  const kinds = await Promise.all(files.paths.map((path) => stat(path).catch(() => null)));
  return kinds.some((kind) => kind?.isFIFO()) ? [] : read(files).catch((error: Error) => error);
}
