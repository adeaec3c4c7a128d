import type { Buffer } from 'node:buffer';
import { SeriatimError } from '../contracts/error.ts';
import { CallError, type CallProblem, type CallReceipt } from './call-error.ts';
import type { SharedSignal } from './shared-signal.ts';

/** What a caller waits for, and for how long. */
export interface WaitOrder {
  readonly topic: string;
  readonly subscription: string;
  readonly receipt: CallReceipt;
  /** Monotonic milliseconds. */
  readonly deadline: number;
  readonly signal: SharedSignal | undefined;
}

/** One caller's wait for a reply. It ends once, and then ignores further answers. */
export class ReplyWait {
  readonly order: WaitOrder;
  /** The client's cluster generation. The receipt means nothing in another one. */
  readonly generation: number;
  readonly reply: Promise<Buffer>;
  /** Why the last request gave no reply. It explains a timeout. */
  obstacle: CallProblem | null = null;
  #isOver = false;
  #resolve: (reply: Buffer) => void = () => {};
  #reject: (error: SeriatimError) => void = () => {};
  readonly #onEnd: (wait: ReplyWait) => void;

  constructor(order: WaitOrder, generation: number, onEnd: (wait: ReplyWait) => void) {
    this.order = order;
    this.generation = generation;
    this.#onEnd = onEnd;
    this.reply = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    order.signal?.addEventListener('abort', this.cancel);
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  succeed(reply: Buffer): void {
    if (this.#end()) this.#resolve(reply);
  }

  fail(problem: CallProblem): void {
    if (!this.#end()) return;
    const { code, message } = problem;
    // The receipt names no stored message, so the error must not say that it is stored.
    if (code === 'INVALID_REQUEST') this.#reject(new SeriatimError(code, message, { outcome: 'unknown' }));
    else this.#reject(new CallError(problem, this.order.receipt));
  }

  /** Ends the wait with DEADLINE and the last known reason. */
  expire(): void {
    const { obstacle } = this;
    if (obstacle?.code === 'DEADLINE') this.fail(obstacle);
    else {
      const message = `no reply in time: ${obstacle?.message ?? 'no node has answered'}`;
      this.fail({ ...obstacle, code: 'DEADLINE', message });
    }
  }

  readonly cancel = (): void => {
    const message = 'its signal cancelled the wait for the reply';
    this.fail({ code: 'CANCELLED', message, cause: this.order.signal?.reason });
  };

  #end(): boolean {
    if (this.#isOver) return false;
    this.#isOver = true;
    this.order.signal?.removeEventListener('abort', this.cancel);
    this.#onEnd(this);
    return true;
  }
}
