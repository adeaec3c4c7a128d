import { UNGROUPED_KEY } from '../../state/group-key.ts';
import { FLAG_TIMER_AHEAD, type Row } from '../../state/subscription-rows.ts';
import type { Operation } from './group-outcome.ts';
import { timersBefore, timersUnknown } from './timer-ahead.ts';

/** While the group's timers are not known, a discard ends every name that it finds, up to this. */
const UNCHECKED_NAMES_MAX = 1_024;

/**
 * Finds the timers that producers have cancelled or replaced with the messages of a skip, a
 * discard or a cancel. No handler gets these messages, so the action must end those timers itself.
 */
export class PassedCancels {
  /** The offset at which the read began, and the names that it has found. */
  #found: { readonly from: number; readonly names: readonly string[] } | null = null;

  /** True if the action needs a {@link read} at this position of the group. */
  mustRead({ dispatcher, key, action: { type }, seen }: Operation, before: Row): boolean {
    const { earlier, state, timers } = dispatcher;
    if (timers === null || key === UNGROUPED_KEY) return false;
    const skipsMessage = type === 'skip' && (before.flags & FLAG_TIMER_AHEAD) === 0;
    if (!skipsMessage && type !== 'discard' && type !== 'cancel') return false;
    if (this.#found?.from === before.next || before.settled >= state.lastSequenceOf(key)) return false;
    if (timers.list.of(key)?.length === 0) return false;
    // Without either of these, the action is refused anyway.
    const hasSeenHead = seen?.from === before.next;
    const isLaterStay = type === 'discard' && earlier.holdsBack(key);
    return hasSeenHead || isLaterStay || type === 'cancel';
  }

  /** Rejects like LogReader.timerEvents, and with NOT_READY if it needs timers that are unknown. */
  async read({ dispatcher, key, action, seen, target }: Operation, before: Row): Promise<void> {
    const from = before.next;
    const { log, state, timers } = dispatcher;
    if (timers?.list.isRemote(key)) await timers.list.fetch(key);
    const known = timers?.list.of(key);
    const knownNames = known && new Set(known.map(({ name }) => name));
    const last = action.type === 'cancel' ? (target?.offset ?? from - 1) : (seen?.head?.offset ?? from);
    const to = action.type === 'discard' ? state.nextOffset : last + 1;
    const names = new Set<string>();
    await log.timerEvents(key, from, to, ({ type, name }) => {
      if (type === 'changed' && (knownNames?.has(name) ?? true)) names.add(name);
      if (known === undefined && names.size > UNCHECKED_NAMES_MAX) throw timersUnknown();
    });
    if (action.type === 'skip' && names.size > 0)
      for (const { name } of timersBefore(dispatcher, key, before, seen?.head ?? null)) names.delete(name);
    this.#found = { from, names: [...names] };
  }

  /** The names of the timers that end if the action changes the group's row in this way. */
  names(before: Row, after: Row): readonly string[] {
    return this.#found?.from === before.next && after.settled > before.settled ? this.#found.names : [];
  }
}
