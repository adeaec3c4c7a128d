import { isRetryable } from '../contracts/error.ts';
import type { Run, RunRefusal } from './lane.ts';

/** What to do with a run whose attempt failed. */
export type Verdict =
  /** Send the same bytes with the same sequence again. */
  | 'retry'
  /**
   * Send the messages under a new identity. The broker no longer knows the old one, and certainly
   * has not stored them.
   */
  | 'renew'
  | 'fail';

/**
 * Codes that mean that the broker's record of this producer in the group is missing or different.
 */
const IDENTITY_LOST: ReadonlySet<string> = new Set(['WRITER_UNKNOWN', 'SEQUENCE_GAP']);

/**
 * Decides what to do after a refusal. `run.unknown` must still describe only the earlier attempts.
 */
export function judge(run: Run, refusal: RunRefusal, idempotent: boolean): Verdict {
  const { code, notApplied } = refusal;
  if (IDENTITY_LOST.has(code)) return run.unknown || run.lane.renewed ? 'fail' : 'renew';
  // Without a sequence a second attempt could store the messages twice.
  if (!(notApplied || idempotent)) return 'fail';
  // With a sequence, a retry shows whether the first attempt was stored.
  return isRetryable(code) || !notApplied ? 'retry' : 'fail';
}

/**
 * Tells whether the client no longer knows the identity's sequence in the group after this failure.
 */
export function spoilsIdentity(run: Run, refusal: RunRefusal): boolean {
  return run.unknown || IDENTITY_LOST.has(refusal.code) || refusal.code === 'PRODUCER_FENCED';
}
