/** Applies the commands of subscriptions that change more than one table, or have listeners. */

import type { Entry } from '@seriatim/raft';
import { causeOf } from '../../contracts/causes.ts';
import type { CommandTarget } from './command-target.ts';
import { groupOfKey, UNGROUPED_KEY } from './group-key.ts';
import type { DecodedSteps } from './steps/step-command.ts';
import { decodeStanding, type Position, type Standing } from './subscription-command.ts';

export function applyPosition(state: CommandTarget, position: Position, { index }: Entry): void {
  if (!state.subscriptions.applyPosition(position)) return;
  // A reset keeps the replies, because a repeat must get the first one.
  if (position.type === 'drop') state.replies.deleteSubscription(position.subscription);
  if (position.type === 'drop' || position.clearsState) {
    state.steps.tables.delete(position.subscription);
    const by = position.type === 'drop' ? 'deletion' : 'reset';
    state.sleep.lasting.clearStates(position.subscription, index, by);
  }
  state.listeners.notify((listener) => listener.repositioned?.(position.subscription));
}

/** Applies a progress or group action command. */
export function applyStanding(state: CommandTarget, standing: Standing): void {
  state.subscriptions.applyStanding(standing, state.now(), {
    has: (group) => state.names.has(group),
    causeOf: (key, reason) =>
      key > UNGROUPED_KEY && state.names.has(groupOfKey(key))
        ? causeOf(reason, state.nameOf(key))
        : undefined,
  });
}

/** Applies progress and its effects together. A command of another generation changes nothing. */
export function applySteps(state: CommandTarget, command: DecodedSteps, entry: Entry): void {
  if (state.subscriptions.get(command.subscription)?.generation !== command.generation) return;
  applyStanding(state, decodeStanding(command.inner));
  state.steps.applyEffects(entry, command);
  state.replies.add(command.subscription, entry.index, command.replies);
  state.listeners.notify((listener) => listener.stepped?.(entry, command));
}
