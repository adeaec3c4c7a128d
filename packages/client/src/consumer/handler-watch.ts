import { SeriatimError } from '../error.ts';
import type { ClientClock } from '../ports.ts';
import type { SlowEvent } from './consumer-events.ts';
import type { RunOptions } from './consumer-options.ts';
import type { DeliveredMessage } from './delivered-message.ts';

const DEFAULT_WARNING_MILLISECONDS = 60_000;

interface RunningHandler {
  readonly message: DeliveredMessage;
  readonly since: number;
  readonly fail: (error: SeriatimError) => void;
  warned: boolean;
}

/** Reports handlers that run for long, and gives up those that pass the time limit. */
export class HandlerWatch {
  readonly #clock: ClientClock;
  readonly #times: RunOptions;
  readonly #onSlow: (event: SlowEvent) => void;
  readonly #running = new Set<RunningHandler>();

  constructor(clock: ClientClock, times: RunOptions, onSlow: (event: SlowEvent) => void) {
    this.#clock = clock;
    this.#times = times;
    this.#onSlow = onSlow;
  }

  /** Settles as the handler's `result` does, or rejects with DEADLINE at the time limit. */
  watch(message: DeliveredMessage, result: PromiseLike<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      const fail = (error: unknown): void => {
        this.#running.delete(running);
        reject(error);
      };
      const running = { message, since: this.#clock.now(), fail, warned: false };
      this.#running.add(running);
      Promise.resolve(result).then(() => {
        this.#running.delete(running);
        resolve();
      }, fail);
    });
  }

  /** Call this regularly. `now`: monotonic milliseconds. */
  look(now: number): void {
    const {
      handlerWarningMilliseconds: warning = DEFAULT_WARNING_MILLISECONDS,
      handlerTimeoutMilliseconds: limit = 0,
    } = this.#times;
    for (const running of this.#running) {
      const milliseconds = Math.round(now - running.since);
      const { topic, partition, group, sequence, attempt } = running.message;
      if (limit > 0 && milliseconds >= limit) {
        const error = new SeriatimError('DEADLINE', `the handler did not end within ${limit} ms`, {
          outcome: 'unknown',
        });
        running.fail(error);
        running.message.interrupt(error);
      } else if (warning > 0 && milliseconds >= warning && !running.warned) {
        running.warned = true;
        this.#onSlow({ topic, partition, group, sequence, attempt, milliseconds });
      }
    }
  }
}
