/** Finds and lists a replica's groups, in memory or asleep. It wakes none. */
import { ROUTES_PAGE_MAX } from '@seriatim/protocol';
import type { FoundGroup, FoundGroups, GroupPage } from '../../contracts/sleep.ts';
import { type GroupNumber, keyOfGroup } from '../state/group-key.ts';
import type { PartitionState } from '../state/partition-state.ts';
import { isFormer, nameIn } from '../state/sleep-record.ts';
import type { AwakeNames } from './awake-names.ts';
import type { SleepingGroups } from './sleeping-groups.ts';

/** See Partition.screenGroups. */
export function screenGroups(
  awake: AwakeNames,
  sleeping: SleepingGroups,
  names: readonly Uint8Array[],
): readonly number[] {
  const inMemory = awake.among(names);
  const asleep = sleeping.candidates(names);
  return inMemory.length === 0 ? asleep : [...new Set([...inMemory, ...asleep])];
}

/** See Partition.findGroups. */
export function findGroups(
  state: PartitionState,
  awake: AwakeNames,
  sleeping: SleepingGroups,
  names: readonly Uint8Array[],
): Promise<FoundGroups> {
  const groups = new Map<number, FoundGroup>();
  const lookInMemory = (at: number): void => {
    const name = names[at] as Uint8Array;
    const group = state.names.find(name, 0, name.length);
    if (group >= 0) groups.set(at, { ...state.records.status(group), at, index: 0 });
  };
  awake.among(names).forEach(lookInMemory);
  const absent = [...names.keys()].filter((at) => !groups.has(at));
  const asked = groups.size === 0 ? names : absent.map((at) => names[at] as Uint8Array);
  return sleeping.byNames(asked, 'own', (found, candidates) => {
    // These groups may have woken during the search.
    for (const place of candidates) lookInMemory(absent[place] as number);
    for (const [place, record] of found) {
      const at = absent[place] as number;
      groups.set(at, { ...record, at });
    }
    return { applied: state.appliedIndex, groups: [...groups.values()] };
  });
}

/** See Partition.listGroups. A group keeps its number when it sleeps, so it is listed once. */
export function listGroups(
  state: PartitionState,
  sleeping: SleepingGroups,
  from: GroupNumber,
  prefix: string,
): Promise<GroupPage> {
  const numbers = Array.from({ length: ROUTES_PAGE_MAX }, (_, at) => (from + at) as GroupNumber);
  return sleeping.byNumbers(numbers, (found) => {
    const { former, names, records, sleep } = state;
    const groups = numbers.flatMap((number, at) => {
      const record = found.get(at);
      if (record === undefined ? !names.has(number) || former.has(number) : isFormer(record)) return [];
      const group = record === undefined ? state.nameOf(keyOfGroup(number)) : nameIn(record);
      return group.startsWith(prefix) ? { ...(record ?? records.status(number)), group } : [];
    });
    const next = from + numbers.length;
    return { groups, next: next < Math.max(names.numbersEnd, sleep.numbersEnd) ? next : 0 };
  });
}
