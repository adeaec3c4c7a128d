/** Decides which backups `--keep` removes. See decision 027. */
import type { CatalogEntry } from './catalog.ts';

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
  const lastKeeps = new Map(all.map((entry) => [entry.clusterId, Math.max(keepMs, entry.keepMs ?? 0)]));
  const clocks = [all.map(({ timeMs }) => timeMs), all.map(({ commandTimeMs }) => commandTimeMs)];
  const expired = new Map<string, number>();
  for (const [clusterId, keep] of lastKeeps)
    expired.set(clusterId, Math.min(...clocks.map((times) => expiredCount(times, keep))));
  return earlier.filter(({ clusterId }, at) => at >= (expired.get(clusterId) ?? 0));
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
