/** The kinds of settlement that postpone a group: one for each combination of the two options. */
import {
  SETTLEMENT_KIND_POSTPONE,
  SETTLEMENT_KIND_POSTPONE_KEEPING_FAILURES,
  SETTLEMENT_KIND_POSTPONE_WHOLE,
  SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES,
} from './generated/api.ts';

/** The kind of settlement that postpones with these options. */
export function postponeKind(keepsFailures: boolean, isWhole: boolean): number {
  if (isWhole)
    return keepsFailures ? SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES : SETTLEMENT_KIND_POSTPONE_WHOLE;
  return keepsFailures ? SETTLEMENT_KIND_POSTPONE_KEEPING_FAILURES : SETTLEMENT_KIND_POSTPONE;
}

/** True for each kind that postpones. */
export const postpones = (kind: number): boolean =>
  kind === SETTLEMENT_KIND_POSTPONE || postponesKeepingFailures(kind) || postponesWhole(kind);

/** True if the head keeps its failures. */
export const postponesKeepingFailures = (kind: number): boolean =>
  kind === SETTLEMENT_KIND_POSTPONE_KEEPING_FAILURES ||
  kind === SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES;

/** True if the group's messages can come again in one task. */
export const postponesWhole = (kind: number): boolean =>
  kind === SETTLEMENT_KIND_POSTPONE_WHOLE || kind === SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES;
