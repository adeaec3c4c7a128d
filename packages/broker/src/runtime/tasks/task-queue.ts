import type { Scope } from './scope.ts';

/** Runs a task for each item in the order of their arrival, a limited number at a time. */
export class TaskQueue<Item> {
  readonly #scope: Scope;
  readonly #runningMax: number;
  readonly #task: (item: Item) => Promise<unknown>;
  readonly #waiting = new Set<Item>();
  readonly #running: Item[] = [];

  constructor(scope: Scope, runningMax: number, task: (item: Item) => Promise<unknown>) {
    this.#scope = scope;
    this.#runningMax = runningMax;
    this.#task = task;
  }

  /** True while the item waits, or its task runs. */
  has(item: Item): boolean {
    return this.#waiting.has(item) || this.isRunning(item);
  }

  isRunning(item: Item): boolean {
    return this.#running.includes(item);
  }

  /** Queues an item unless it waits, even if its task runs. Call {@link start} afterwards. */
  add(item: Item): void {
    this.#waiting.add(item);
  }

  /** Removes an item that waits. A task that has begun goes on. */
  delete(item: Item): void {
    this.#waiting.delete(item);
  }

  /** Begins as many tasks as the limit allows. The others follow by themselves. */
  start(): void {
    while (this.#waiting.size > 0 && this.#running.length < this.#runningMax && !this.#scope.ended)
      this.#scope.spawn(() => this.#work());
  }

  async #work(): Promise<void> {
    for (const item of this.#waiting) {
      this.#scope.check();
      this.#waiting.delete(item);
      this.#running.push(item);
      try {
        await this.#task(item);
      } finally {
        this.#running.splice(this.#running.indexOf(item), 1);
      }
    }
  }
}
