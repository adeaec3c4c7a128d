/**
 * Knows whether code runs inside a step: a step's handler has started it, and has not ended yet.
 * See decision 049.
 */
import { AsyncLocalStorage } from 'node:async_hooks';

/** One run of a step's handler. It lasts until the handler ends, even after a timeout. */
interface HandlerRun {
  hasEnded: boolean;
}

/** On Node 20, its first use slows all promises of the process. So only a step turns it on. */
const runs = new AsyncLocalStorage<HandlerRun | undefined>();

export const isInStep = (): boolean => runs.getStore()?.hasEnded === false;

type Handler<Task, Step> = (task: Task, step: Step) => void | Promise<void>;

/** Calls a step's handler. */
export function runStep<Task, Step>(
  handler: Handler<Task, Step>,
  task: Task,
  step: Step,
): void | Promise<void> {
  const run: HandlerRun = { hasEnded: false };
  let working: Promise<void> | undefined;
  try {
    const result = runs.run(run, handler, task, step);
    if (typeof result?.then !== 'function') return result;
    // A thenable, such as a query, can do its work at each call of `then`.
    working = result instanceof Promise ? result : runs.run(run, () => Promise.resolve(result));
    const end = (): void => {
      run.hasEnded = true;
    };
    working.then(end, end);
    return working;
  } finally {
    run.hasEnded = working === undefined;
  }
}

/**
 * Calls a listener, or a handler without a step. The client's timers and connections are shared,
 * and keep the context of the step that happened to create them.
 */
export function outsideStep<Given extends unknown[], Result>(
  work: (...given: Given) => Result,
  ...given: Given
): Result {
  return isInStep() ? runs.run(undefined, work, ...given) : work(...given);
}
