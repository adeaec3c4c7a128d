import { Buffer } from 'node:buffer';
import { SeriatimError } from '../contracts/error.ts';
import { groupOf } from '../contracts/legacy.ts';

/** Throws INVALID_GROUP if no broker accepts the group of the `item` at `index`. */
export function checkGroup(group: string | undefined, index: number, limit: number, item = 'message'): void {
  const problem = groupProblem(group, limit);
  if (problem === null) return;
  const message = `${item} ${index}: the message group ${problem}; nothing was sent`;
  throw new SeriatimError('INVALID_GROUP', message, { details: { index, field: 'group', group, limit } });
}

/** Gives each valid group of a refused call once. `messages` may be anything. */
export function validGroups(messages: unknown, limit: number): string[] {
  const groups = new Set<string>();
  for (const index of attempt(() => (Array.isArray(messages) ? Object.keys(messages) : [])) ?? []) {
    const group = attempt(() => groupOf(Reflect.get(messages as object, index)) as string);
    if (groupProblem(group, limit) === null) groups.add(group as string);
  }
  return [...groups];
}

function attempt<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** Says what is wrong with the name of a group; null if it is valid. */
function groupProblem(group: string | undefined, bytesMax: number): string | null {
  if (typeof group !== 'string' || group === '') return 'is empty or no string';
  // A UTF-16 code unit takes at most three bytes, so most names need no counting.
  const bytes = group.length * 3 > bytesMax ? Buffer.byteLength(group) : 0;
  if (bytes > bytesMax) return `has ${bytes} bytes (limit ${bytesMax})`;
  // UTF-8 replaces half a surrogate pair. Two different names could then become the same group.
  return group.isWellFormed() ? null : 'is not well-formed Unicode';
}
