import { constants } from 'node:os';

const pending = new Set<() => void>();

process.on('exit', () => {
  for (const cleanUp of [...pending].reverse()) cleanUp();
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
}

/** Cleans up when the process ends, the newest first. The returned function does it earlier. */
export function atExit(cleanUp: () => void): () => void {
  const once = (): void => {
    try {
      if (pending.delete(once)) cleanUp();
    } catch (error) {
      console.error(`Could not clean up: ${error}`);
    }
  };
  pending.add(once);
  return once;
}
