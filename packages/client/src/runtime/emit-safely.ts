import type { EventEmitter } from 'node:events';
import { outsideStep } from './step-context.ts';

/**
 * Emits an event, and returns true if it has listeners. If one throws, its error becomes an
 * uncaught exception outside of this call. So it can't interrupt the client's work.
 */
export function emitSafely<
  Events extends Record<keyof Events, [unknown]>,
  Name extends keyof Events & string,
>(emitter: EventEmitter<Events>, name: Name, event: Events[Name][0]): boolean {
  try {
    return outsideStep(() => (emitter as EventEmitter).emit(name, event));
  } catch (error) {
    queueMicrotask(() => {
      throw error;
    });
    return true;
  }
}
