/**
 * Throws when the program itself is wrong. It is for bugs only, never for bad input or disk faults.
 */
export function invariant(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(`invariant: ${message}`);
}
