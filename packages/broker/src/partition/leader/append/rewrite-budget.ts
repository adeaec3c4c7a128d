import type { GroupNumber } from '../../state/group-key.ts';

/** The weight that any runs may have in flight. Much more would block the event loops. */
const SHARED_WEIGHT = 32_768;
/** A list up to this weight costs about as much as its run, and does not count. */
const LIGHT_WEIGHT = 4;
/** Lists have four sizes. At each of these weights, the next size begins. */
const SIZE_BOUNDS = [16, 64, 192];
/** The weight that is reserved for the lists of each size. */
const SIZE_RESERVE = 8_192;
/** A group's runs use the reserve only until the group has this weight in flight. */
const GROUP_RESERVE = 256;

/** What one run has taken from a {@link RewriteBudget}. */
export interface Charge {
  readonly group: GroupNumber;
  readonly weight: number;
  /** The size whose reserve it uses, or null. */
  readonly sizeClass: number | null;
}

/**
 * Bounds the work of the runs in flight, each of which makes all replicas rewrite a list of timers.
 * When the shared budget is used up, reserves keep a busy group from displacing other groups, and
 * long lists from displacing shorter ones.
 */
export class RewriteBudget {
  #weight = 0;
  readonly #byGroup = new Map<GroupNumber, number>();
  readonly #bySize = new Map<number, number>();

  /** `listWeight`: see TimerTable.weightOf. Null: the run must be refused. */
  take(group: GroupNumber, listWeight: number): Charge | null {
    const weight = listWeight - LIGHT_WEIGHT;
    if (weight <= 0) return { group, weight: 0, sizeClass: null };
    const sizeClass = SIZE_BOUNDS.filter((bound) => bound <= listWeight).length;
    const isReserved =
      (this.#byGroup.get(group) ?? 0) < GROUP_RESERVE && (this.#bySize.get(sizeClass) ?? 0) < SIZE_RESERVE;
    if (!isReserved && this.#weight >= SHARED_WEIGHT) return null;
    const charge = { group, weight, sizeClass: isReserved ? sizeClass : null };
    this.#count(charge, 1);
    return charge;
  }

  giveBack(charge: Charge): void {
    if (charge.weight > 0) this.#count(charge, -1);
  }

  #count({ group, weight, sizeClass }: Charge, sign: 1 | -1): void {
    this.#weight += sign * weight;
    add(this.#byGroup, group, sign * weight);
    if (sizeClass !== null) add(this.#bySize, sizeClass, sign * weight);
  }
}

function add<Key>(weights: Map<Key, number>, key: Key, change: number): void {
  const weight = (weights.get(key) ?? 0) + change;
  if (weight > 0) weights.set(key, weight);
  else weights.delete(key);
}
