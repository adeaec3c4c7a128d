import { readFile } from 'node:fs/promises';
import type { Clock } from '@seriatim/multiraft';

const LOOK_MILLISECONDS = 500;

/** What {@link watchFiles} needs. */
export interface WatchOptions<Value> {
  readonly clock: Clock;
  readonly paths: readonly string[];
  /** Gets the content of each file. Throws if they don't fit together. */
  readonly parse: (contents: readonly Buffer[]) => Value;
  /** Called when the files have changed: with null, or with the reason why the old value stays. */
  readonly onChange: (fault: string | null) => void;
}

/** The newest valid value of some files. */
export interface Watched<Value> {
  readonly current: () => Value;
  readonly stop: () => void;
}

/**
 * Reads files again and again. Unlike events of the file system, this also notices a changed link
 * or mount. Rejects if the files are not valid at first.
 */
export async function watchFiles<Value>(options: WatchOptions<Value>): Promise<Watched<Value>> {
  const { clock, paths, parse, onChange } = options;
  const read = (): Promise<Buffer[]> => Promise.all(paths.map((path) => readFile(path)));
  let accepted = await read();
  let value = parse(accepted);
  let lastFault = '';
  let stopped = false;
  const look = async (): Promise<void> => {
    try {
      const contents = await read();
      if (contents.some((bytes, at) => !accepted[at]?.equals(bytes))) {
        value = parse(contents);
        accepted = contents;
        onChange(null);
      }
      lastFault = '';
    } catch (error) {
      if (String(error) !== lastFault) onChange(String(error));
      lastFault = String(error);
    }
    if (!stopped) cancel = clock.after(LOOK_MILLISECONDS, look);
  };
  let cancel = clock.after(LOOK_MILLISECONDS, look);
  const stop = (): void => {
    stopped = true;
    cancel();
  };
  return { current: () => value, stop };
}
