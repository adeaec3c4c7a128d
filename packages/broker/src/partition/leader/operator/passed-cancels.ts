import { RefusalError } from '@seriatim/protocol';
import { UNGROUPED_KEY } from '../../state/group-key.ts';
import type { Row } from '../../state/subscription-rows.ts';
import type { Operation } from './group-outcome.ts';

/** While the group's timers are not known, an action ends every name that it finds, up to this. */
const UNCHECKED_NAMES_MAX = 1_024;

/**
 * Finds the timers that producers have cancelled or replaced with the messages of a skip or a
 * discard. No handler gets these messages, so the action must end those timers itself.
 */
export class PassedCancels {
  /** The offset at which the read began, and the names that it has found. */
  #found: { readonly from: number; readonly names: readonly string[] } | null = null;

  /** True if the action needs a {@link read} at this position of the group. */
  mustRead({ dispatcher, key, action, seen }: Operation, before: Row): boolean {
    const { earlier, state, timers } = dispatcher;
    if (action.type !== 'skip' && action.type !== 'discard') return false;
    if (timers === null || !timers.order.isKept || key === UNGROUPED_KEY) return false;
    if (this.#found?.from === before.next || before.settled >= state.lastSequenceOf(key)) return false;
    if (timers.list.of(key)?.length === 0) return false;
    // In any other case, the action is refused.
    return seen?.from === before.next || (action.type === 'discard' && earlier.holdsBack(key));
  }

  /** Rejects like LogReader.timerEvents. */
  async read({ dispatcher, key, action, seen }: Operation, { next: from }: Row): Promise<void> {
    const { log, state, timers } = dispatcher;
    if (timers?.list.isRemote(key)) await timers.list.fetch(key);
    const known = timers?.list.of(key);
    const knownNames = known && new Set(known.map(({ name }) => name));
    const to = action.type === 'skip' ? (seen?.head?.offset ?? from) + 1 : state.nextOffset;
    const names = new Set<string>();
    await log.timerEvents(key, from, to, ({ type, name }) => {
      if (type === 'changed' && (knownNames?.has(name) ?? true)) names.add(name);
      if (known === undefined && names.size > UNCHECKED_NAMES_MAX)
        throw new RefusalError('NOT_READY', "the group's timers change now; try again");
    });
    this.#found = { from, names: [...names] };
  }

  /** The names of the timers that end if the action changes the group's row in this way. */
  names(before: Row, after: Row): readonly string[] {
    return this.#found?.from === before.next && after.settled > before.settled ? this.#found.names : [];
  }
}
