import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import type { CallError } from './api.ts';
import { failure, outage } from './live.ts';

/** A value is shown for this long while the call that should renew it has no answer. */
const RENEWAL_MILLISECONDS = 5_000;

/** Rises with each change that the user makes. All answers are then loaded again. */
export const changes = signal(0);

/** Has neither field while it loads. */
export interface Answer<Value> {
  readonly value?: Value;
  readonly error?: CallError;
}

/**
 * Calls `load` when `inputs` change, when an outage begins, changes or ends, and every
 * `repeatMilliseconds` while the tab is visible.
 */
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
      const expire = () => controller.signal.aborted || setAnswer((last) => (last.error ? last : {}));
      const timer = setTimeout(expire, RENEWAL_MILLISECONDS);
      const next = await load(controller.signal).then(
        (value) => ({ key, value }),
        (error: CallError) => ({ key, error }),
      );
      clearTimeout(timer);
      if (controller.signal.aborted) return;
      setAnswer(next);
      if (repeatMilliseconds > 0) setTimeout(() => requestAnimationFrame(ask), repeatMilliseconds);
    };
    void ask();
    return () => controller.abort();
  }, [key, changes.value, outage.value]);
  // A call to a frozen node would fail only after a long wait.
  if (failure.value !== null) return { error: failure.value };
  return answer.key === key ? answer : {};
}
