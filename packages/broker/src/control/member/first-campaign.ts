/**
 * Lets the preferred leader of a new shard campaign first, so that leaders are spread from the
 * start.
 */
import type { Shard, ShardId } from '@seriatim/multiraft';
import type { NodeContext } from '../../contracts/context.ts';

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
/** A first replica whose node was unfit a moment ago lets the second one go first. */
const UNSTEADY_ATTEMPTS_MILLISECONDS: readonly number[] = [900];

/**
 * Campaigns for `shard`, whose replica was just opened for the first time. Stops when the shard has
 * a leader or all attempts are used. `place` is the replica's position in the placement.
 */
export function campaignFirst(
  { clock, fitness, leaders }: Pick<NodeContext, 'clock' | 'fitness' | 'leaders'>,
  shard: ShardId,
  place: number,
  replica: () => Shard | undefined,
): void {
  const attempts =
    place === 0 && !fitness.isSteady ? UNSTEADY_ATTEMPTS_MILLISECONDS : ATTEMPTS_MILLISECONDS[place];
  for (const milliseconds of attempts ?? []) {
    clock.after(milliseconds, () => {
      if (leaders.leader(shard) === undefined) replica()?.campaign?.();
    });
  }
}
