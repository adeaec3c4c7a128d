import { TIMER_MILLISECONDS_MAX } from '../contracts/arguments.ts';
import type { ClientClock } from '../contracts/ports.ts';

/** The time and random numbers of this process. */
export const systemClock: ClientClock = {
  now: () => performance.now(),
  random: () => Math.random(),
  schedule: (milliseconds, task) => {
    const timer = setTimeout(task, Math.min(milliseconds, TIMER_MILLISECONDS_MAX));
    return () => clearTimeout(timer);
  },
  background: (milliseconds, task) => {
    const timer = setTimeout(task, milliseconds).unref();
    return () => clearTimeout(timer);
  },
  soon: (task) => {
    setImmediate(task);
  },
};
