import { RefusalError } from '@seriatim/protocol';
import { SKEW_MILLISECONDS_MAX } from '../../../contracts/node-time.ts';
import type { SleepLoss } from '../../../contracts/sleep-damage.ts';
import { type DamagedCommands, lossOf } from '../../sleep/damaged-commands.ts';
import { NO_BOUNDS } from '../../state/record-bounds.ts';
import { encodeLastingWake } from '../../state/sleep-command.ts';
import type { LeaderContext } from '../term/leader-context.ts';

export interface DamageDiscardOptions
  extends Pick<LeaderContext, 'movesOf' | 'partition' | 'state' | 'term'> {
  readonly damagedCommands: Pick<DamagedCommands, 'isDamaged' | 'known'>;
}

/**
 * See PartitionAdministration.discardDamaged. It only lifts the bounds of the commands, so that
 * retention can pass them. Their groups end later, together with their messages. If they ended at
 * once, a second history could begin beside these messages, or an older record could revive them.
 */
export async function discardDamaged(
  options: DamageDiscardOptions,
  entry: number,
  lostPartitions: readonly number[],
  deadline: number,
): Promise<SleepLoss> {
  const { damagedCommands, state, term } = options;
  if (!state.sleep.lasting.commands.has(entry))
    throw nothingDiscarded(`no group sleeps with a state, a timer or a move in entry ${entry}`);
  if (!state.sleep.lasting.isDiscarded(entry) && !(await damagedCommands.isDamaged(entry)))
    throw nothingDiscarded(`a replica can read entry ${entry}`);
  const damaged = [entry];
  for (const index of damagedCommands.known())
    if (index < entry && (await damagedCommands.isDamaged(index))) damaged.push(index);
  await requireEarlierMessagesGone(options, damaged, lostPartitions, deadline);
  const lift = (index: number): Promise<void> =>
    term.commitForCaller(
      encodeLastingWake({ bounds: { ...NO_BOUNDS, index, checkedAt: index }, records: [] }),
    );
  // Retention can drop a command as soon as it is discarded.
  const commands = [...state.sleep.lasting.commands.values()].filter(
    ({ index }) => damaged.includes(index) || (index < entry && state.sleep.lasting.isDiscarded(index)),
  );
  await Promise.all(damaged.map(lift));
  return lossOf(commands);
}

/**
 * A group that begins again knows no earlier stay, so it would not wait for the messages there.
 * Even settled ones count, because a reset delivers them again. The names of the groups are lost,
 * so each message from before their sleep counts. Retention of this partition keeps the order by
 * itself.
 */
async function requireEarlierMessagesGone(
  { movesOf, partition, state }: DamageDiscardOptions,
  entries: readonly number[],
  lostPartitions: readonly number[],
  deadline: number,
): Promise<void> {
  const sleptAt = new Map<number, number>();
  for (const command of entries.flatMap((index) => state.sleep.lasting.commands.get(index) ?? [])) {
    for (const earlier of command.earlierPartitions)
      sleptAt.set(earlier, Math.max(sleptAt.get(earlier) ?? 0, command.timestamp));
  }
  for (const [earlier, timestamp] of sleptAt) {
    if (earlier === partition || lostPartitions.includes(earlier)) continue;
    const time = timestamp + SKEW_MILLISECONDS_MAX;
    const end = await movesOf(earlier).offsetAt(time, deadline);
    if ((await movesOf(earlier).offsetAt(0, deadline)) >= end) continue;
    const reason = `partition ${earlier} may still have earlier messages of these groups, so nothing was discarded`;
    const advice =
      `retention must first remove its messages from before ${new Date(time).toISOString()}. ` +
      'If the topic keeps them too long, run: npx seriatim topic alter TOPIC --retention DURATION. ' +
      'That removes the older messages of all partitions, even unsettled ones. ' +
      'If retention waits for a subscription, see runbook 22';
    throw new RefusalError('INVALID_REQUEST', `${reason}; ${advice}`);
  }
}

function nothingDiscarded(reason: string): RefusalError {
  const advice = 'take the partition and the entry from: npx seriatim doctor';
  return new RefusalError('INVALID_REQUEST', `${reason}, so nothing was discarded; ${advice}`);
}
