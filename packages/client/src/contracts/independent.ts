/** The option `independent` of sends and calls. */
import { flag, object, optional } from './arguments.ts';

const optionalFlag = optional(flag);

/** Throws INVALID_ARGUMENT. */
export function readIndependent(options: Readonly<Record<string, unknown>>): boolean {
  return optionalFlag(options['independent'], 'independent') === true;
}

/** For options that were refused. A send with a wrong id, for example, must still fail alone. */
export function asksForIndependence(options: unknown): boolean {
  try {
    return readIndependent(object(options ?? {}, 'options'));
  } catch {
    return false;
  }
}
