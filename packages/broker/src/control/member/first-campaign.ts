/**
 * Lets the preferred leader of a new shard campaign first, so that leaders are spread from the
 * start.
 */
import type { Clock, Shard, ShardId } from '@seriatim/multiraft';
import type { LeaderDirectory } from '../../contracts/cluster.ts';

/**
 * When to campaign while nobody leads, milliseconds after the replica was opened. Other nodes learn
 * of the placement with the next heartbeat of the meta shard, and open their replicas then. An
 * attempt before that finds no voters, so there are several.
 */
const ATTEMPTS_MILLISECONDS: readonly (readonly number[])[] = [
  [15, 60, 130, 250, 450],
  // The second replica of the placement steps in for a first one that is cut off or has no disk.
  [600, 800],
];

/**
 * Campaigns for `shard`, whose replica was just opened for the first time. Stops when the shard has
 * a leader or all attempts are used. `place` is the replica's position in the placement.
 */
export function campaignFirst(
  clock: Clock,
  leaders: LeaderDirectory,
  shard: ShardId,
  place: number,
  replica: () => Shard | undefined,
): void {
  for (const milliseconds of ATTEMPTS_MILLISECONDS[place] ?? []) {
    clock.after(milliseconds, () => {
      if (leaders.leader(shard) === undefined) replica()?.campaign?.();
    });
  }
}
