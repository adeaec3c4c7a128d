import { Buffer } from 'node:buffer';
import { type Emit, GROUP_TIMER_BYTES_MAX, STEP_BYTES_MAX, type TimerChange } from '@seriatim/protocol';

/** What a step sends. `bytes` counts towards its limit. */
interface Sends {
  readonly emits: readonly Emit[];
  readonly timers: readonly TimerChange[];
  readonly bytes: number;
}

/**
 * The messages of one step with their trace headers. The step's limits count the plain messages,
 * so that the headers of one message never make a later one fail.
 */
export class TracedMessages {
  readonly #byPlain = new WeakMap<Uint8Array, Buffer>();

  add(plain: Buffer, traced: Buffer): void {
    this.#byPlain.set(plain, traced);
  }

  /** Puts the traced messages in, as far as the limits allow. */
  applyTo({ emits, timers, bytes: plainBytes }: Sends): Sends {
    let bytes = plainBytes;
    const withTrace = <Send extends Emit | TimerChange>(send: Send): Send => {
      const message = send.message && this.#byPlain.get(send.message);
      if (!message) return send;
      const total = bytes + message.length - (send.message?.length ?? 0);
      if (total > STEP_BYTES_MAX) return send;
      bytes = total;
      return { ...send, message };
    };
    let timerBytes = 0;
    for (const { name, message } of timers)
      if (message) timerBytes += Buffer.byteLength(name) + (this.#byPlain.get(message) ?? message).length;
    // All or none: headers that fill the group's limit would block its next timer.
    const tracedTimers = timerBytes > GROUP_TIMER_BYTES_MAX ? timers : timers.map(withTrace);
    const tracedEmits = emits.map(withTrace);
    return { emits: tracedEmits, timers: tracedTimers, bytes };
  }
}
