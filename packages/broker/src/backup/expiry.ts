/** Decides which backups a run removes. See decision 027. */
import type { CatalogEntry } from './catalog.ts';
import { numberOf } from './file-names.ts';

/** The period of a location that was never given one. */
export const DEFAULT_KEEP_MILLISECONDS: number = 7 * 24 * 3_600_000;
/** A thinned history keeps so many backups for each doubling of their distance in runs. */
const BACKUPS_PER_DOUBLING = 8;
/** In a regular schedule, so many jumps of a shared clock in one period remove no backup early. */
const JUMPS_MAX = 5;

type Dated = Pick<CatalogEntry, 'timeMs' | 'commandTimeMs' | 'clusterId' | 'keepMs'>;

/**
 * Returns the earlier backups that stay when a run with `keepMs` adds one. A run can't shorten the
 * history of another cluster, because it may belong to a trial of a restore.
 */
export function unexpired<Entry extends Dated>(
  earlier: readonly Entry[],
  added: Entry,
  keepMs: number,
): readonly Entry[] {
  const all = [...earlier, added];
  const lastKeeps = new Map(
    all.map((entry) => [entry.clusterId, Math.max(keepMs, entry.keepMs ?? DEFAULT_KEEP_MILLISECONDS)]),
  );
  const clocks = [all.map(({ timeMs }) => timeMs), all.map(({ commandTimeMs }) => commandTimeMs)];
  const expired = new Map<string, readonly boolean[][]>();
  for (const [clusterId, keep] of lastKeeps) {
    const byClock = clocks.map((times) => expiredBy(times, keep));
    expired.set(clusterId, byClock);
  }
  return earlier.filter(({ clusterId }, at) => !expired.get(clusterId)?.every((isExpired) => isExpired[at]));
}

/**
 * Leaves out more of the earlier backups the older they are. It counts runs, so no clock matters.
 * The two backups around a deleted topic or a recovery stay: the first may have the only copy.
 */
export function thinned<Entry extends Pick<CatalogEntry, 'run' | 'parent' | 'droppedTopics'>>(
  earlier: readonly Entry[],
  added: Entry,
): readonly Entry[] {
  return earlier.filter((entry, at) => {
    const distance = numberOf(added.run) - numberOf(entry.run);
    const stride = 2 ** Math.max(0, Math.floor(Math.log2(distance / BACKUPS_PER_DOUBLING)));
    const isAtLoss = [entry, earlier[at + 1] ?? added].some(
      ({ parent, droppedTopics }) => parent === null || droppedTopics.length > 0,
    );
    return (numberOf(entry.run) - 1) % stride === 0 || isAtLoss;
  });
}

/** Says for each backup whether it has expired by one clock. */
function expiredBy(times: readonly number[], keepMs: number): boolean[] {
  const now = times.at(-1) ?? 0;
  // A backup that follows a recent one is recent too, whatever its time says.
  const firstRecent = times.findIndex((time) => Math.abs(now - time) <= keepMs);
  // The second count allows for more jumps, but only if the history shows the usual step.
  const past = Math.min(
    expiredCount(times, keepMs),
    expiredCountWithoutJumps(times, keepMs),
    firstRecent - 1,
  );
  // A backup from the future shows that the clock jumps, and it may be wrong now.
  const future = Math.min(past, steadilyExpiredCount(times, keepMs));
  return times.map((time, at) => at < (time > now ? future : past));
}

/** How many of the first backups are too old if only steps forward of at most `keepMs` count. */
function steadilyExpiredCount(times: readonly number[], keepMs: number): number {
  let age = 0;
  for (let at = times.length - 1; at > 0; at--) {
    const step = (times[at] ?? 0) - (times[at - 1] ?? 0);
    if (step > 0 && step <= keepMs) age += step;
    if (age > keepMs) return at;
  }
  return 0;
}

/**
 * How many of the first backups are too old by one clock. The longest step between two backups
 * does not count as age, because it may be a jump of a clock that the command and the node share.
 */
function expiredCount(times: readonly number[], keepMs: number): number {
  const now = times.at(-1) ?? 0;
  let later = now;
  let longestStep = 0;
  for (const [newer, time] of times.toReversed().entries()) {
    longestStep = Math.max(longestStep, later - time);
    if (now - time - longestStep > keepMs) return times.length - newer;
    later = time;
  }
  return 0;
}

/**
 * How many of the first backups are too old if the longest steps count only as usual ones. Further
 * long steps count in full, because the schedule may have changed.
 */
function expiredCountWithoutJumps(times: readonly number[], keepMs: number): number {
  const steps = times.slice(1).map((time, at) => Math.max(0, time - (times[at] ?? 0)));
  const ascending = steps.filter((step) => step > 0).sort((a, b) => a - b);
  // In a short history, the median could be a jump. The shortest step could be a run by hand.
  const usual = ascending[Math.floor((ascending.length - 1) / 4)] ?? 0;
  const excesses: number[] = Array(JUMPS_MAX).fill(0);
  // The last backup before the period stays.
  let age = -usual;
  for (const [newer, step] of steps.toReversed().entries()) {
    excesses.push(Math.max(0, step - usual));
    excesses.sort((a, b) => b - a);
    age += Math.min(step, usual) + (excesses.pop() ?? 0);
    if (age > keepMs) return steps.length - newer;
  }
  return 0;
}
