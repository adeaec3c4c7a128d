import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import type { CallError } from './api.ts';

/** Rises with each change that the user makes. All answers are then loaded again. */
export const changes = signal(0);

/** Has neither field while it loads. */
export interface Answer<Value> {
  readonly value?: Value;
  readonly error?: CallError;
}

/** Calls `load` when `inputs` change, and every `repeatMilliseconds` while the tab is visible. */
export function useAnswer<Value>(
  load: (signal: AbortSignal) => Promise<Value>,
  inputs: readonly unknown[],
  repeatMilliseconds = 0,
): Answer<Value> {
  const key = JSON.stringify(inputs);
  const [answer, setAnswer] = useState<Answer<Value> & { readonly key?: string }>({});
  useEffect(() => {
    const controller = new AbortController();
    const ask = async (): Promise<void> => {
      const next = await load(controller.signal).then(
        (value) => ({ key, value }),
        (error: CallError) => ({ key, error }),
      );
      if (controller.signal.aborted) return;
      setAnswer(next);
      if (repeatMilliseconds > 0) setTimeout(() => requestAnimationFrame(ask), repeatMilliseconds);
    };
    void ask();
    return () => controller.abort();
  }, [key, changes.value]);
  return answer.key === key ? answer : {};
}
