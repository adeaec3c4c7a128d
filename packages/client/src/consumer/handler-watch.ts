import { SeriatimError } from '../contracts/error.ts';
import { hasWaited } from '../contracts/handler-waits.ts';
import type { CheckedRunOptions } from './consumer-config.ts';
import type { SlowEvent } from './consumer-events.ts';
import type { Task } from './task.ts';

const DEFAULT_WARNING_MILLISECONDS = 60_000;

/** A handler whose promise is pending. */
export interface RunningHandler {
  readonly task: Task;
  /** Monotonic milliseconds. */
  readonly since: number;
  /** The time limit counts from here. */
  timedSince: number;
  /** Ends the wait for the handler. It must call {@link HandlerWatch.end}. */
  readonly fail: (error: unknown) => void;
  /** Its place in the watch; -1 after its end. */
  place: number;
  warned: boolean;
}

/** Reports handlers that run for long, and gives up those that pass the time limit. */
export class HandlerWatch {
  readonly #warning: number;
  readonly #limit: number;
  readonly #onSlow: (event: SlowEvent) => void;
  /** Not a Set: adding and deleting there costs more than a fast handler. */
  readonly #running: RunningHandler[] = [];

  constructor(options: CheckedRunOptions, onSlow: (event: SlowEvent) => void) {
    this.#warning = options.handlerWarning ?? DEFAULT_WARNING_MILLISECONDS;
    this.#limit = options.handlerTimeout ?? 0;
    this.#onSlow = onSlow;
  }

  begin(task: Task, since: number, fail: RunningHandler['fail']): RunningHandler {
    const running = { task, since, timedSince: since, fail, place: this.#running.length, warned: false };
    this.#running.push(running);
    return running;
  }

  /** Returns false if the handler was given up before. */
  end(running: RunningHandler): boolean {
    if (running.place < 0) return false;
    const last = this.#running.pop() as RunningHandler;
    if (last !== running) this.#running[running.place] = last;
    last.place = running.place;
    running.place = -1;
    return true;
  }

  /** Call this regularly. `now`: monotonic milliseconds. */
  look(now: number): void {
    for (const running of [...this.#running]) {
      const milliseconds = Math.round(now - running.since);
      if (this.#limit > 0 && hasWaited(running.task[0].signal)) running.timedSince = now;
      if (this.#limit > 0 && Math.round(now - running.timedSince) >= this.#limit) {
        const text = `the handler did not end within ${this.#limit} ms`;
        const error = new SeriatimError('DEADLINE', text, { outcome: 'unknown' });
        for (const message of running.task) message.interrupt(error);
        running.fail(error);
      } else if (this.#warning > 0 && milliseconds >= this.#warning && !running.warned) {
        running.warned = true;
        const { topic, partition, group, sequence, attempt } = running.task[0];
        this.#onSlow({ topic, partition, group, sequence, attempt, milliseconds });
      }
    }
  }
}
