import { nearestName } from '@seriatim/protocol';
import { type Check, type Checks, fields, invalidArgument, nested, object, shortName } from './arguments.ts';

/** Like {@link fields} or {@link nested}, but an unknown field is an error. */
export function knownFields<T>(
  checks: Checks<T>,
  { isNested = false }: { readonly isNested?: boolean } = {},
): Check<T> {
  const copy = isNested ? nested(checks) : fields(checks);
  const shortNames = Object.keys(checks).map(shortName);
  return (value, field) => {
    for (const [name, given] of Object.entries(object(value, field))) {
      if (given === undefined || Object.hasOwn(checks, name) || shortNames.includes(name)) continue;
      throw invalidArgument(
        isNested ? `${field}.${name}` : name,
        `no such option; the nearest known one is "${nearestName(name, shortNames)}"`,
      );
    }
    return copy(value, field);
  };
}
