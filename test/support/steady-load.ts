import type { OrderedProducer } from '@seriatim/client';

const TICK_MILLISECONDS = 5;
const GROUPS = 1_000;
const VALUE = Buffer.alloc(100);

/** What became of a {@link SteadyLoad}. */
export interface LoadReport {
  readonly sent: number;
  readonly perSecond: number;
  readonly failures: readonly string[];
}

/** Sends at a fixed rate, however slowly the answers come. */
export class SteadyLoad {
  /** How long each send took, milliseconds. */
  readonly latencies: number[] = [];
  readonly #failures: string[] = [];
  readonly #open = new Set<Promise<unknown>>();
  readonly #start = performance.now();
  readonly #timer: NodeJS.Timeout;
  #sent = 0;

  constructor(producer: OrderedProducer, topic: string, perSecond: number) {
    this.#timer = setInterval(() => {
      const now = performance.now();
      const length = Math.floor(((now - this.#start) * perSecond) / 1_000) - this.#sent;
      if (length === 0) return;
      const messages = Array.from({ length }, () => ({ group: `g-${this.#sent++ % GROUPS}`, value: VALUE }));
      const sending = producer
        .send(topic, messages)
        .then(
          () => this.latencies.push(performance.now() - now),
          (error: unknown) => this.#failures.push(String(error)),
        )
        .finally(() => this.#open.delete(sending));
      this.#open.add(sending);
    }, TICK_MILLISECONDS).unref();
  }

  async stop(): Promise<LoadReport> {
    clearInterval(this.#timer);
    await Promise.all(this.#open);
    const perSecond = Math.round((this.#sent * 1_000) / (performance.now() - this.#start));
    return { sent: this.#sent, perSecond, failures: this.#failures };
  }
}
