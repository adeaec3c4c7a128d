import { BrokenPipe } from '../output/terminal.ts';

/** The pause after a failure. It doubles with each further one. */
const RETRY_MILLISECONDS = 15_000;

export interface Repetition {
  /** From the start of one run to the start of the next. */
  readonly everyMilliseconds: number;
  /** Ends the repetition. The task must watch it too, if it should end early. */
  readonly signal: AbortSignal;
  readonly onFailure: (error: unknown, pauseMilliseconds: number) => void;
}

/** Runs `task` now, and then at intervals. Runs never overlap, and missed ones are not made up. */
export async function repeat(
  task: () => Promise<void>,
  { everyMilliseconds, signal, onFailure }: Repetition,
): Promise<void> {
  let failures = 0;
  while (!signal.aborted) {
    let due = performance.now() + everyMilliseconds;
    try {
      await task();
      failures = 0;
    } catch (error) {
      if (signal.aborted) return;
      if (error instanceof BrokenPipe) throw error;
      const pause = Math.min(everyMilliseconds, RETRY_MILLISECONDS * 2 ** failures++);
      onFailure(error, pause);
      due = performance.now() + pause;
    }
    if (!signal.aborted) await waitUntil(due, signal);
  }
}

function waitUntil(due: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, Math.max(0, due - performance.now()));
    signal.addEventListener('abort', end);
  });
}
