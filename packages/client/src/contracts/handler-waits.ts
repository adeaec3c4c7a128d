/** Keeps a handler's wait for something that all handlers share out of `handlerTimeout`. */

/** A registered symbol, because the consumer can come from another copy of this module. */
const WAITS: unique symbol = Symbol.for('seriatim.handlerWaits');

type Marked = AbortSignal & { [WAITS]?: { open: number } | undefined };

/** The time of the handler that has `signal` begins again when `wait` has ended. */
export async function untimed<Result>(signal: AbortSignal, wait: Promise<Result>): Promise<Result> {
  const marked: Marked = signal;
  marked[WAITS] ??= { open: 0 };
  const waits = marked[WAITS];
  waits.open++;
  try {
    return await wait;
  } finally {
    waits.open--;
  }
}

/** True if the handler that has `signal` waits, or has waited since the last call. */
export function hasWaited(signal: Marked): boolean {
  const waits = signal[WAITS];
  if (waits?.open === 0) signal[WAITS] = undefined;
  return waits !== undefined;
}
