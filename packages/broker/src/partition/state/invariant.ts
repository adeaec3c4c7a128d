/**
 * Throws if a condition is false, which means a bug in the broker. Don't use it for what a
 * consumer, a peer or a disk may do: that needs an answer.
 */
export function invariant(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(`dispatch invariant violated: ${message}`);
}
