import { isError } from '../contracts/reason.ts';

/**
 * Takes the result of a handler, before anything is committed. An error that the handler returns
 * counts as thrown, because a forgotten `throw` must not acknowledge a message.
 */
export function throwIfError(result: unknown): void {
  if (typeof result === 'object' && isError(result)) throw result;
}
