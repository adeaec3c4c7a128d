import { TIMER_MILLISECONDS_MAX, varintSize, WalkError, type WalkedOrderedProduce } from '@seriatim/protocol';
import type { RunTimers } from '../../contracts/cluster.ts';
import type { WantedChange } from '../../contracts/timers.ts';
import type { RequestRuns } from './request-runs.ts';

/**
 * Gives each run of a request the timer changes of its group, or null. `time` is in milliseconds
 * since 1970. Each change says which message of its run it belongs to. Throws INVALID_TIMER.
 */
export function timersOfRuns(
  walked: WalkedOrderedProduce,
  runs: RequestRuns,
  time: number,
): (RunTimers | null)[] {
  const { buffer, groupEnds, groupStarts, timers = [], timerPlaces = [] } = walked;
  const invalid = (group: string, problem: string): WalkError =>
    new WalkError('INVALID_TIMER', `group ${JSON.stringify(group.slice(0, 256))} ${problem}`, {
      refusedRun: runOfGroup(walked, group),
    });
  const byGroup = new Map<string, { readonly timersOnly: boolean; readonly changes: WantedChange[] }>();
  const placeInRequest = new Map<WantedChange, number>();
  for (const [at, change] of timers.entries()) {
    // A run with one message has only one place.
    if (walked.count > runs.count) placeInRequest.set(change, timerPlaces[at] ?? 0);
    const { atMs, group, timersOnly } = change;
    const known = byGroup.get(group) ?? { timersOnly, changes: [] };
    if (known.timersOnly !== timersOnly) throw invalid(group, 'has changes with and without timers_only');
    if (atMs > time + TIMER_MILLISECONDS_MAX)
      throw invalid(group, `has a timer at ${atMs}, over 3,660 days ahead`);
    known.changes.push(change);
    byGroup.set(group, known);
  }
  const ofRuns = Array.from({ length: runs.count }, (_, run) => {
    const first = runs.order[runs.start[run] ?? 0] ?? 0;
    const group = buffer.toString('utf8', groupStarts[first], groupEnds[first]);
    const found = byGroup.get(group) ?? null;
    byGroup.delete(group);
    if (found === null) return null;
    if (runs.parts?.[run]) throw invalid(group, 'has a timer change, so its run must have no parts');
    const messages = runs.order.subarray(runs.start[run], runs.start[run + 1]);
    if (found.timersOnly && messages.some((one) => hasContent(walked, one)))
      throw invalid(group, 'has timers_only, so its messages must have no field but the group');
    if (found.timersOnly || messages.length === 1) return found;
    let place = 0;
    const changes = found.changes.map((change) => {
      const preceding = placeInRequest.get(change) ?? 0;
      while ((messages[place + 1] ?? preceding) < preceding) place++;
      return { place, ...change };
    });
    return { ...found, changes };
  });
  for (const group of byGroup.keys())
    throw invalid(group, 'has a timer change, but no message or placeholder');
  return ofRuns;
}

/** The run that has this group. Undefined if there is none, or if the request gives no runs. */
function runOfGroup(walked: WalkedOrderedProduce, group: string): number | undefined {
  const { buffer, groupEnds, groupStarts, runLengths } = walked;
  let first = 0;
  for (const [run, length] of runLengths.entries()) {
    if (buffer.toString('utf8', groupStarts[first], groupEnds[first]) === group) return run;
    first += length;
  }
  return undefined;
}

function hasContent({ starts, ends, groupStarts, groupEnds }: WalkedOrderedProduce, at: number): boolean {
  const asField = (bytes: number): number => 1 + varintSize(bytes) + bytes;
  return (
    (ends[at] ?? 0) - (starts[at] ?? 0) > asField(asField((groupEnds[at] ?? 0) - (groupStarts[at] ?? 0)))
  );
}
