/** Decides which differences between two sets of settings `ensure` may remove. */

/** @inline */
type SettingValue = number | boolean | string | readonly string[];

/** A setting whose value was not the wanted one. Durations are in milliseconds. */
export interface SettingDifference {
  /** Its short name, such as `idWindow`. */
  readonly setting: string;
  readonly found: SettingValue;
  readonly wanted: SettingValue;
}

/** Compares the values of one setting. Null: the found one is as wanted. */
export type Direction<Found = unknown> = (
  wanted: unknown,
  found: unknown,
  all: Found,
) => (Omit<SettingDifference, 'setting'> & { readonly isSafe: boolean }) | null;

/** By the long names of the settings. */
export type Directions<Found> = Readonly<Record<string, Direction<Found>>>;

/** Sorts the differences into those to change and those to keep. They have their long names. */
export function compareSettings<Found extends object>(
  directions: Directions<Found>,
  wanted: Readonly<Record<string, unknown>>,
  found: Found,
): Record<'raised' | 'kept', SettingDifference[]> {
  const raised: SettingDifference[] = [];
  const kept: SettingDifference[] = [];
  for (const [setting, direction] of Object.entries(directions)) {
    if (wanted[setting] === undefined) continue;
    const difference = direction(wanted[setting], Reflect.get(found, setting), found);
    if (difference === null) continue;
    const { isSafe, ...values } = difference;
    (isSafe ? raised : kept).push({ setting, ...values });
  }
  return { raised, kept };
}

/** `usual` is the value that 0, or a missing field, stands for. */
export function safeIf<Value extends SettingValue, Found = unknown>(
  usual: Value,
  isSafe: (wanted: Value, found: Value, all: Found) => boolean,
): Direction<Found> {
  return (given, stored, all) => {
    const wanted = (given || usual) as Value;
    const found = (stored || usual) as Value;
    return wanted === found ? null : { found, wanted, isSafe: isSafe(wanted, found, all) };
  };
}

export const higher = (usual: number): Direction => safeIf(usual, (wanted, found) => wanted > found);

/** For a limit where 0 means none. */
export const looser: Direction = safeIf<number>(
  0,
  (wanted, found) => wanted === 0 || (found > 0 && wanted > found),
);

export const turnedOn: Direction = safeIf<boolean>(false, (wanted) => wanted);

/** For a setting where neither direction is the safer one. */
export const unchanged = (usual: SettingValue): Direction => safeIf(usual, () => false);

/** For a list. Further items in it are no difference, because several programs may add theirs. */
export const including: Direction = (given, stored) => {
  const wanted = given as readonly string[];
  const found = (stored ?? []) as readonly string[];
  return wanted.every((item) => found.includes(item)) ? null : { found, wanted, isSafe: true };
};
