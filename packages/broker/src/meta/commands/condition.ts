/** The condition of a change that rests on what its proposer has read. Since feature level 11. */
import { isDeepStrictEqual } from 'node:util';

/** Some fields of a record as the proposer has read them. Null stands for a missing field. */
export type Expected = Readonly<Record<string, unknown>>;

/** Answer of a command that changed nothing, because its record is no longer as expected. */
export interface Outdated {
  readonly type: 'outdated';
}
export const OUTDATED: Outdated = { type: 'outdated' };

/** The condition that these fields of `record` still have their values. */
export const expecting = <Fields>(record: Fields, names: readonly (keyof Fields & string)[]): Expected =>
  Object.fromEntries(names.map((name) => [name, record[name] ?? null]));

export const isAsExpected = (record: object, expected: Expected = {}): boolean =>
  Object.entries(expected).every(([name, value]) =>
    isDeepStrictEqual(Reflect.get(record, name) ?? null, value),
  );
