/**
 * Throws when the program itself is wrong. It is for bugs only, never for bad input or disk faults.
 */
export function invariant(condition: boolean, message: string): asserts condition {
  if (!condition) bug(message);
}

/** For a check on a hot path, where making the message each time would cost more than the work. */
export function bug(message: string): never {
  throw new Error(`invariant: ${message}`);
}
