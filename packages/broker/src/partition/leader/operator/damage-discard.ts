import { RefusalError } from '@seriatim/protocol';
import type { SleepLoss } from '../../../contracts/sleep-damage.ts';
import { type DamagedCommands, lossOf } from '../../sleep/damaged-commands.ts';
import { NO_BOUNDS } from '../../state/record-bounds.ts';
import { encodeLastingWake } from '../../state/sleep-command.ts';
import type { LeaderContext } from '../term/leader-context.ts';

export interface DamageDiscardOptions extends Pick<LeaderContext, 'state' | 'term'> {
  readonly damagedCommands: Pick<DamagedCommands, 'isDamaged' | 'known'>;
}

/**
 * See PartitionAdministration.discardDamaged. It only lifts the bounds of the commands, so that
 * retention can pass them. Their groups end later, together with their messages. If they ended at
 * once, a second history could begin beside these messages, or an older record could revive them.
 */
export async function discardDamaged(options: DamageDiscardOptions, entry: number): Promise<SleepLoss> {
  const { damagedCommands, state, term } = options;
  if (!state.sleep.lasting.commands.has(entry))
    throw nothingDiscarded(`no group sleeps with a state, a timer or a move in entry ${entry}`);
  if (!state.sleep.lasting.isDiscarded(entry) && !(await damagedCommands.isDamaged(entry)))
    throw nothingDiscarded(`a replica can read entry ${entry}`);
  const damaged = [entry];
  for (const index of damagedCommands.known())
    if (index < entry && (await damagedCommands.isDamaged(index))) damaged.push(index);
  const lift = (index: number): Promise<void> =>
    term.commit(encodeLastingWake({ bounds: { ...NO_BOUNDS, index, checkedAt: index }, records: [] }));
  // Retention can drop a command as soon as it is discarded.
  const commands = [...state.sleep.lasting.commands.values()].filter(
    ({ index }) => damaged.includes(index) || (index < entry && state.sleep.lasting.isDiscarded(index)),
  );
  await Promise.all(damaged.map(lift));
  return lossOf(commands);
}

function nothingDiscarded(reason: string): RefusalError {
  const advice = 'take the partition and the entry from: npx seriatim doctor';
  return new RefusalError('INVALID_REQUEST', `${reason}, so nothing was discarded; ${advice}`);
}
