import type { Scope } from './scope.ts';

/** Gathers many requests into one later call. A request does nothing while a call is planned. */
export class Trigger {
  readonly #scope: Scope;
  readonly #fire: () => void;
  #isPlanned = false;

  constructor(scope: Scope, run: () => void) {
    this.#scope = scope;
    this.#fire = () => {
      this.#isPlanned = false;
      run();
    };
  }

  soon(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#scope.soon(this.#fire);
  }

  after(milliseconds: number): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#scope.after(milliseconds, this.#fire);
  }
}
