import { ERRORS } from '@seriatim/protocol';

const RETRYABLE_CODES = Object.entries(ERRORS).flatMap(([code, { retryable }]) => (retryable ? code : []));

/** Leaves out the warnings of retries, as after a change of leader. They say nothing of a value. */
export function valueWarnings(warnings: readonly string[] | null | undefined): string[] {
  return (warnings ?? []).filter((text) => !RETRYABLE_CODES.some((code) => text.includes(code)));
}
