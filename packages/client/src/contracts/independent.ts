/** The option `independent` of sends and calls. */
import { flag, object, optional } from './arguments.ts';

const optionalFlag = optional(flag);

/** `fallback` is false for a send, and true for a call. Throws INVALID_ARGUMENT. */
export function readIndependent(options: Readonly<Record<string, unknown>>, fallback = false): boolean {
  return optionalFlag(options['independent'], 'independent') ?? fallback;
}

/** For options that were refused. A send with a wrong id, for example, must still fail alone. */
export function asksForIndependence(options: unknown, fallback = false): boolean {
  try {
    return readIndependent(object(options ?? {}, 'options'), fallback);
  } catch {
    return fallback;
  }
}
