/** Answers whether all is well. */
import type { Finding, Overview } from '@seriatim/protocol';
import { isOutage, silentNodes } from './coverage.ts';

const STALL_RUNBOOK = 23;

export type Verdict = 'unknown' | 'critical' | 'trouble' | 'well';

/** A stall has ended when a node reports it. Every other note is about the present. */
export const isOver = ({ runbook }: Finding): boolean => runbook === STALL_RUNBOOK;

/** What is wrong now. Some of it comes as notes, so that `doctor` keeps its exit code. */
export const problemsOf = ({ findings, notes = [] }: Overview): Finding[] => [
  ...findings,
  ...notes.filter((note) => !isOver(note)),
];

export function verdictOf(overview: Overview, isStale: boolean): Verdict {
  if (isStale) return 'unknown';
  const problems = problemsOf(overview);
  if (isOutage(overview) || problems.some(({ critical }) => critical)) return 'critical';
  const isFailing = overview.subscriptions.some(
    ({ groupsBlocked, groupsParked, groupsRetrying = 0 }) =>
      groupsBlocked + groupsParked + groupsRetrying > 0,
  );
  return isFailing || problems.length > 0 || silentNodes(overview).length > 0 ? 'trouble' : 'well';
}
