import type { Header } from './generated/api.ts';
import { TIMER_DUE_HEADER, TIMER_HEADER } from './timers.ts';

/**
 * Gives the name and the due time of the timer that sent a message, if any. The last header of each
 * name counts, because the broker adds its own behind the producer's.
 */
export function timerHeadersOf(
  headers: readonly Header[],
): { readonly name: Header['value']; readonly due: number } | undefined {
  const name = headers.findLast((header) => header.name === TIMER_HEADER)?.value;
  if (name === undefined) return undefined;
  const due = headers.findLast((header) => header.name === TIMER_DUE_HEADER)?.value.toString() ?? '';
  return /^\d{1,15}$/.test(due) ? { name, due: Number(due) } : undefined;
}
