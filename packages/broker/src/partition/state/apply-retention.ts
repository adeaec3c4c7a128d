import type { Entry } from '@seriatim/raft';
import type { RemoveBefore } from './command.ts';
import type { CommandTarget } from './command-target.ts';
import type { GroupNumber } from './group-key.ts';
import { mustHold } from './shard-fault.ts';

/** Applies a removeBefore command. Sleeping groups end with their last messages. */
export function applyRemoveBefore(state: CommandTarget, command: RemoveBefore, entry: Entry): void {
  mustHold(
    command.lowWatermark <= state.nextOffset && command.firstIndex <= entry.index,
    `entry ${entry.index} removes up to offset ${command.lowWatermark}, index ${command.firstIndex}`,
  );
  state.deleted.noteRemoved(command.lowWatermark - state.lowWatermark, command.deletedAtEnd ?? 0);
  state.lowWatermark = Math.max(state.lowWatermark, command.lowWatermark);
  state.deleted.removeBefore(state.lowWatermark);
  state.firstIndex = Math.max(state.firstIndex, command.firstIndex);
  const freed = state.sleep.removeBefore(state.lowWatermark);
  const discarded = state.sleep.removeDiscarded(state.firstIndex);
  state.listeners.notify((listener) => listener.freed?.(Math.min(freed, discarded) as GroupNumber));
  state.listeners.notify((listener) => listener.removed?.(state.lowWatermark, state.firstIndex));
}
