import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** True if nothing keeps the object in memory. */
export async function isCollected(reference: WeakRef<object>): Promise<boolean> {
  // A weak reference keeps its object until the end of the turn in which it was used.
  await setImmediate();
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  return reference.deref() === undefined;
}
