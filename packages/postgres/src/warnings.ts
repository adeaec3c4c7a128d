import { SeriatimError } from '@seriatim/client';
import { emitWarning, reasonOf } from '@seriatim/client/internal';

const REPEAT_MILLISECONDS = 60_000;

/** Gives a function that emits a process warning, at most once a minute for each error code. */
export function throttledWarning(code: string, subject: string): (error: unknown) => void {
  const warnedAt = new Map<unknown, number>();
  return (error) => {
    const kind: unknown = Object(error).code;
    const now = performance.now();
    if (now - (warnedAt.get(kind) ?? Number.NEGATIVE_INFINITY) < REPEAT_MILLISECONDS) return;
    warnedAt.set(kind, now);
    // The causes of a SeriatimError repeat its text.
    const reason = reasonOf(error instanceof SeriatimError ? error.message : error);
    emitWarning(`${subject}: ${reason}`, { type: 'SeriatimWarning', code });
  };
}
