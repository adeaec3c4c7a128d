/**
 * Warns about a call that a step's handler makes.
 *
 * An AsyncLocalStorage would slow every promise of the process, and its context leaks into timers
 * and sockets that a handler opens. So the call pays instead: while a step is pending, the call
 * searches its own asynchronous stack trace for the function that awaits steps.
 */
import type { ClientClock } from '../contracts/ports.ts';
import { emitWarning } from '../contracts/standard-error.ts';

const WARNING =
  'a call from inside a step is not part of the step: each retry of the step calls again, and groups that ' +
  'call each other wait until they time out; use step.emit to send the message with the step';
/** A busy server that also runs steps checks only some of its calls. */
const TRACES_PER_SECOND_MAX = 100;
const TRACE_FRAMES_MAX = 64;

/** Step handlers that have not returned yet, and those whose promise is pending. */
const steps = { running: 0, pending: 0 };
const traces = { second: 0, count: 0 };
let hasWarned = false;

/** Warns once in a process. */
export function warnIfInStep(clock: Pick<ClientClock, 'now'>): void {
  if (hasWarned) return;
  hasWarned = steps.running > 0 || (steps.pending > 0 && mayTrace(clock.now()) && isAwaitedByStep());
  if (hasWarned) emitWarning(WARNING, 'SeriatimWarning');
}

/** Calls a step's handler. */
export function runStep<Task, Step, Result>(
  handler: (task: Task, step: Step) => Result,
  task: Task,
  step: Step,
): Result {
  steps.running++;
  try {
    return handler(task, step);
  } finally {
    steps.running--;
  }
}

type Listener = (value: unknown) => void;

/** As `working.then(succeed, fail)`, for the promise of a step's handler. */
export const awaitStep: (working: Promise<unknown>, succeed: Listener, fail: Listener) => Promise<void> = {
  // A method keeps its name in a minified bundle.
  async awaitSeriatimStep(working: Promise<unknown>, succeed: Listener, fail: Listener): Promise<void> {
    let result: unknown;
    steps.pending++;
    try {
      result = await working;
    } catch (error) {
      return fail(error);
    } finally {
      steps.pending--;
    }
    succeed(result);
  },
}.awaitSeriatimStep;

function mayTrace(now: number): boolean {
  const second = Math.floor(now / 1000);
  if (second !== traces.second) Object.assign(traces, { second, count: 0 });
  return ++traces.count <= TRACES_PER_SECOND_MAX;
}

function isAwaitedByStep(): boolean {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const trace: { stack?: unknown } = {};
  // Unlike an assignment, Reflect.set does not throw if the application has frozen `Error`.
  Reflect.set(Error, 'stackTraceLimit', TRACE_FRAMES_MAX);
  Reflect.set(Error, 'prepareStackTrace', (_error: Error, frames: NodeJS.CallSite[]) =>
    frames.some(isStepFrame),
  );
  try {
    Error.captureStackTrace(trace);
    return trace.stack === true;
  } finally {
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
    Reflect.set(Error, 'prepareStackTrace', prepareStackTrace);
  }
}

/** In a synchronous frame of that function, the step is over, and the consumer's listeners run. */
const isStepFrame = (frame: NodeJS.CallSite): boolean =>
  frame.getFunctionName() === awaitStep.name && frame.isAsync();
