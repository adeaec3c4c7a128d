import type { ClientClock } from './ports.ts';

/** Maximum of setTimeout, which turns a longer time into 1 ms. */
const TIMER_MILLISECONDS_MAX = 2_147_483_647;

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
