/** The option `independent` of sends and calls. */
import { flag, object, optional, warnIgnored } from './arguments.ts';

const optionalFlag = optional(flag);

/** Throws INVALID_ARGUMENT. */
export function readIndependent(options: Readonly<Record<string, unknown>>): boolean {
  if (!('independent' in options)) return false;
  if (Object.keys(options).includes('independent'))
    return optionalFlag(options['independent'], 'independent') === true;
  // Released clients accept an object whose class has this name. Such sends must keep their order.
  warnIgnored('independent', 'it is no own, enumerable property', '; pass { independent }');
  return false;
}

/** For options that were refused. A send with a wrong id, for example, must still fail alone. */
export function asksForIndependence(options: unknown): boolean {
  try {
    return readIndependent(object(options ?? {}, 'options'));
  } catch {
    return false;
  }
}

/** Where the option belongs. */
export const INDEPENDENT_ADVICE = 'pass it to each send or call: send(topic, message, { independent: true })';

/** For an object in which the option has no effect. A getter that throws must not fail anything. */
export function hasIndependent(given: unknown): boolean {
  try {
    return (given as { readonly independent?: unknown } | undefined)?.independent !== undefined;
  } catch {
    return false;
  }
}
