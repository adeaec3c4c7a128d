import type { GroupKey } from '../../../state/group-key.ts';
import { NumberQueue } from './queues.ts';

/** After this many consecutive quiet groups, a busy group has its turn. */
const QUIET_IN_A_ROW_MAX = 8;

/**
 * Queues the keys of ready groups: groups that have no holder and have messages read ahead. Quiet
 * groups come before busy groups. In each kind, groups that a holder gave back come first.
 */
export class ReadyGroups {
  readonly #quiet = { returned: new NumberQueue<GroupKey>(), others: new NumberQueue<GroupKey>() };
  readonly #busy = { returned: new NumberQueue<GroupKey>(), others: new NumberQueue<GroupKey>() };
  #quietInARow = 0;
  /** How many groups have left this queue. */
  turns = 0;

  get length(): number {
    return this.quietLength + this.busyLength;
  }

  get quietLength(): number {
    return this.#quiet.returned.length + this.#quiet.others.length;
  }

  get busyLength(): number {
    return this.#busy.returned.length + this.#busy.others.length;
  }

  get returnedLength(): number {
    return this.#quiet.returned.length + this.#busy.returned.length;
  }

  /** True if {@link shift} gives a quiet group. */
  get nextIsQuiet(): boolean {
    return this.quietLength > 0 && (this.#quietInARow < QUIET_IN_A_ROW_MAX || this.busyLength === 0);
  }

  push(key: GroupKey, quiet: boolean, returned: boolean): void {
    const kind = quiet ? this.#quiet : this.#busy;
    (returned ? kind.returned : kind.others).push(key);
  }

  /** Keeps only the first place of each wanted key. */
  retain(isWanted: (key: GroupKey) => boolean): void {
    const kept = new Set<GroupKey>();
    for (const queue of [this.#quiet.returned, this.#quiet.others, this.#busy.returned, this.#busy.others]) {
      for (let left = queue.length; left > 0; left--) {
        const key = queue.shift();
        if (kept.has(key) || !isWanted(key)) {
          this.turns++;
          continue;
        }
        kept.add(key);
        queue.push(key);
      }
    }
  }

  /** Takes the key of the next quiet or busy group. Returns NO_KEY if there is none. */
  shift(quiet: boolean = this.nextIsQuiet): GroupKey {
    const { returned, others } = quiet ? this.#quiet : this.#busy;
    this.#quietInARow = quiet && this.busyLength > 0 ? this.#quietInARow + 1 : 0;
    this.turns++;
    return (returned.length > 0 ? returned : others).shift();
  }
}
