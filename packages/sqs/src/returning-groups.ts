import type { ClientClock } from '@seriatim/client/internal';

/** The broker may give a group to another consumer, so the endpoint waits only this long. */
const RETURN_MILLISECONDS_MAX = 2_000;
/** A poll waits less, because it may have nothing to do with the groups that are away. */
const POLL_MILLISECONDS_MAX = 200;

interface Return {
  /** The receipt of the message that was given back. */
  readonly receiptId: string;
  readonly ended: Promise<void>;
  readonly end: () => void;
}

/**
 * The groups whose first message a client has given back. Only the broker counts a failure, and
 * that ends the lease. So no poll can get such a message until the broker has delivered it again.
 */
export class ReturningGroups {
  readonly #clock: Pick<ClientClock, 'schedule'>;
  readonly #returns = new Map<string, Return>();

  constructor(clock: Pick<ClientClock, 'schedule'>) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#returns.size;
  }

  receiptIdOf(key: string): string | undefined {
    return this.#returns.get(key)?.receiptId;
  }

  begin(key: string, receiptId: string): void {
    if (this.#returns.has(key)) return;
    const cancel = this.#clock.schedule(RETURN_MILLISECONDS_MAX, () => this.end(key));
    let end = (): void => {};
    const ended = new Promise<void>((resolve) => {
      end = resolve;
    }).then(cancel);
    this.#returns.set(key, { receiptId, ended, end });
  }

  end(key: string): void {
    this.#returns.get(key)?.end();
    this.#returns.delete(key);
  }

  endAll(): void {
    for (const key of this.#returns.keys()) this.end(key);
  }

  /** Resolves when these groups are back, or not expected any more. */
  async wait(keys: readonly string[]): Promise<void> {
    await Promise.all(keys.map((key) => this.#returns.get(key)?.ended));
  }

  /** Waits for all groups that are away, but only as long as a poll may be delayed. */
  waitBriefly(): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#clock.schedule(POLL_MILLISECONDS_MAX, resolve);
      void this.wait([...this.#returns.keys()])
        .then(cancel)
        .then(resolve);
    });
  }
}
