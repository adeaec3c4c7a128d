/** What the callers, the log and the workers of a run have seen. All times are on one clock. */
import type { Period } from '../operations/knowledge.ts';

/** What a caller wants stored. An id belongs to its group. */
export interface CallRequest {
  readonly group: string;
  readonly id: string;
  readonly value: string;
}

/** Where a message is stored. */
export interface LogPlace {
  readonly partition: number;
  readonly offset: number;
}

/** What a caller has heard. It is empty if the caller crashed first. */
export interface CallOutcome {
  readonly receipt?: (LogPlace & { readonly sequence: number; readonly routeEpoch: number }) | undefined;
  readonly duplicate?: boolean | undefined;
  readonly reply?: string | undefined;
  /** Why the attempt has failed, or has no reply. */
  readonly code?: string | undefined;
  /** As in CallAnswer. */
  readonly stepOutcome?: string | undefined;
  /** The failure said that this attempt has stored nothing. */
  readonly isNotApplied?: boolean | undefined;
}

/** One send or call. Its period ends when the caller has the outcome. */
export interface CallAttempt extends CallRequest, CallOutcome, Period {}

/** A message in the log. The partition has stored it within its period. */
export interface StoredCall extends CallRequest, LogPlace, Period {
  readonly sequence: number;
}

/** A committed step for the message at this place. No two steps have the same reply. */
export interface CallEffect extends LogPlace {
  /** When the handler ran. */
  readonly at: number;
  readonly reply: string | undefined;
}

/** What an operator has tried. `replay` is a rewind or a reset. */
export interface CallIntervention extends Period {
  readonly type: 'replay' | 'skip' | 'deletion';
  /** Null: all groups. */
  readonly group: string | null;
  isConfirmed: boolean;
}

/** Take it when nothing is unsettled or unsent. Messages and effects are in their group's order. */
export interface CallHistory {
  readonly windowMilliseconds: number;
  readonly attempts: readonly CallAttempt[];
  readonly stored: readonly StoredCall[];
  readonly effects: readonly CallEffect[];
  readonly interventions: readonly CallIntervention[];
}

/** A restore may have undone what these attempts heard after `time`, when its backup began. */
export function forgetSince(attempts: readonly CallAttempt[], time: number): CallAttempt[] {
  return attempts.map((attempt) => {
    const { group, id, value, from, until } = attempt;
    return until < time ? attempt : { group, id, value, from, until };
  });
}
