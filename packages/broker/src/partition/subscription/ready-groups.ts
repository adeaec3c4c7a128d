import type { ActiveGroup } from './active-group.ts';
import type { GroupQueuesOptions } from './group-queues.ts';
import { NumberQueue } from './number-queue.ts';

/** After this many quiet groups in a row, a busy group has its turn. */
const QUIET_IN_A_ROW_MAX = 8;

/**
 * Keys of the free groups that have messages read ahead. Quiet groups come before busy ones. Within
 * each kind, groups that were given back come first, then the others by arrival.
 */
export class ReadyGroups {
  readonly #quiet = { returned: new NumberQueue(), others: new NumberQueue() };
  readonly #busy = { returned: new NumberQueue(), others: new NumberQueue() };
  #quietInARow = 0;

  get length(): number {
    return this.quietLength + this.#busyLength;
  }

  get quietLength(): number {
    return this.#quiet.returned.length + this.#quiet.others.length;
  }

  get returnedLength(): number {
    return this.#quiet.returned.length + this.#busy.returned.length;
  }

  /** True if {@link shift} gives a quiet group. */
  get nextIsQuiet(): boolean {
    return this.quietLength > 0 && (this.#quietInARow < QUIET_IN_A_ROW_MAX || this.#busyLength === 0);
  }

  push({ key, returned }: ActiveGroup, quiet: boolean): void {
    const kind = quiet ? this.#quiet : this.#busy;
    (returned ? kind.returned : kind.others).push(key);
  }

  /** Takes the next quiet or busy group; -1: there is none. */
  shift(quiet: boolean = this.nextIsQuiet): number {
    const { returned, others } = quiet ? this.#quiet : this.#busy;
    this.#quietInARow = quiet && this.#busyLength > 0 ? this.#quietInARow + 1 : 0;
    return (returned.length > 0 ? returned : others).shift();
  }

  get #busyLength(): number {
    return this.#busy.returned.length + this.#busy.others.length;
  }
}

/** True if the group has few unsettled messages, and has had no turn since it was drained. */
export function isQuiet(
  { state, limits }: GroupQueuesOptions,
  { key, settled, hadTurn }: ActiveGroup,
): boolean {
  // The sequences of messages without a group are offsets, so this counts too many of them.
  const last = key === 0 ? state.nextOffset : state.records.lastSequence(key - 1);
  return !hadTurn && last - settled <= limits.quietMessagesMax;
}
