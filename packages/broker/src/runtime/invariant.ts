/**
 * Throws if `condition` is false, because this package then has a bug. Do not use it for what a
 * peer may send or a disk may do.
 */
export function invariant(condition: boolean, message: string): asserts condition {
  if (!condition) {
    throw new Error(`broker invariant violated: ${message}`);
  }
}
