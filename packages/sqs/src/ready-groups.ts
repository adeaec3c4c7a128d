/** A message that was given back after so many receives is *stubborn*: it might always fail. */
export const STUBBORN_RECEIVES_MIN = 20;

/** The place of a ready group in the queue for polls. */
export interface Place {
  /** The time since which the group waits for its turn. */
  readonly since: number;
  /** `given back` and `stubborn`: a client expects the group's first message with its next poll. */
  readonly kind: 'waiting' | 'given back' | 'stubborn';
  /** How many messages at the front of the group were given back. */
  readonly givenBackMessages: number;
}

/**
 * The groups whose first message a poll can get. Messages that were given back come first, and then
 * the groups that have waited longest.
 *
 * Stubborn messages must not starve the waiting groups. So if a poll has brought no waiting group,
 * they leave half of the next poll to those groups.
 */
export class ReadyGroups<Group> {
  readonly places: Map<Group, Place> = new Map();
  /** True if groups were waiting at the last poll, and it brought none of them. */
  #hasPassedOver = false;

  /** Shares a poll of `count` messages among the groups, in the order of the answer. */
  shareOut(count: number, availableOf: (group: Group) => number): Map<Group, number> {
    const places = [...this.places].sort(([, one], [, other]) => one.since - other.since);
    const ofKind = (kind: Place['kind']) => places.filter(([, place]) => place.kind === kind);
    const [givenBack, stubborn, waiting] = [ofKind('given back'), ofKind('stubborn'), ofKind('waiting')];
    const shares = new Map<Group, number>();
    let left = count;
    const grant = (groups: typeof places, wantedBy: (place: Place) => number, reserve = 0): void => {
      for (const [group, place] of groups) {
        if (left <= reserve) return;
        const before = shares.get(group) ?? 0;
        const share = Math.min(wantedBy(place), availableOf(group), before + left - reserve);
        shares.set(group, share);
        left -= share - before;
      }
    };
    const reserve = this.#hasPassedOver && waiting.length > 0 ? Math.ceil(count / 2) : 0;
    // First messages come first, so that one long group does not push other groups out of the poll.
    for (const wantedBy of [() => 1, (place: Place) => place.givenBackMessages]) {
      grant(givenBack, wantedBy);
      grant(stubborn, wantedBy, reserve);
    }
    for (const groups of [givenBack, waiting, stubborn]) grant(groups, () => count);
    this.#hasPassedOver = waiting.length > 0 && !waiting.some(([group]) => shares.has(group));
    return shares;
  }
}
