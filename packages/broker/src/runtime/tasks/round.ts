import type { Scope } from './scope.ts';

const OVER = Promise.resolve();

/** A task of a scope that never runs beside itself. */
export class Round {
  readonly #scope: Scope;
  readonly #task: () => Promise<unknown>;
  readonly #onIdle: (() => void) | undefined;
  /** `requested`: it runs, and runs again afterwards. */
  #phase: 'idle' | 'running' | 'requested' = 'idle';
  #finished = OVER;

  /** `onIdle` is called after the last run, unless the scope has ended. */
  constructor(scope: Scope, task: () => Promise<unknown>, onIdle?: () => void) {
    this.#scope = scope;
    this.#task = task;
    this.#onIdle = onIdle && scope.guard(onIdle);
  }

  get isRunning(): boolean {
    return this.#phase !== 'idle';
  }

  /** Resolves when no run is left, or the scope has ended. */
  get finished(): Promise<void> {
    return this.#finished;
  }

  /** For an event that must not get lost: runs the task now, or once more after the present run. */
  request(): void {
    if (this.isRunning) this.#phase = 'requested';
    else this.#finished = this.#scope.run(() => this.#repeat());
  }

  /** For a regular call: runs the task and waits for it, unless it is running already. */
  runIfIdle(): Promise<void> {
    if (this.isRunning) return OVER;
    this.request();
    return this.#finished;
  }

  async #repeat(): Promise<void> {
    try {
      do {
        this.#scope.check();
        this.#phase = 'running';
        await this.#task();
      } while (this.#phase !== 'running');
    } finally {
      this.#phase = 'idle';
    }
    this.#onIdle?.();
  }
}
