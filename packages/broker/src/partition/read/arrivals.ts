/** Finds the groups of a range that have moved to this partition. */
import type { ArrivedGroup, RecordRange } from '../../contracts/partition.ts';
import { type GroupKey, type GroupNumber, groupOfKey, keyOfGroup } from '../state/group-key.ts';
import type { Stay } from '../state/group-records.ts';
import type { PartitionState } from '../state/partition-state.ts';
import { lastingPartsIn, nameIn, type SleepRecord } from '../state/sleep-record.ts';

/** Finds the records of sleeping groups, by their places in `groups`. */
interface SleeperLookup {
  byNumbers(
    groups: readonly GroupNumber[],
    use: (found: ReadonlyMap<number, SleepRecord>) => void,
  ): Promise<void>;
}

/**
 * Lists each such group at its first run, in the order of the offsets. `keys` has the key of each
 * run. Rejects like a look-up of sleeping groups.
 */
export async function arrivalsIn(
  state: PartitionState,
  sleeping: SleeperLookup,
  { runOffsets, runRouteEpochs, runSequences }: RecordRange,
  keys: readonly GroupKey[],
): Promise<ArrivedGroup[]> {
  const { names, records, sleep } = state;
  if (records.movedCount === 0 && sleep.lasting.sums.records === 0) return [];
  const firstRuns = new Map<GroupNumber, number>();
  for (const [run, key] of keys.entries())
    if (!firstRuns.has(groupOfKey(key))) firstRuns.set(groupOfKey(key), run);
  const arrivals: ArrivedGroup[] = [];
  const add = (number: GroupNumber, routeEpoch: number, stays: readonly Stay[], name: () => string): void => {
    const run = firstRuns.get(number) as number;
    if (stays.length === 0 || routeEpoch !== runRouteEpochs[run]) return;
    const earlier = stays.filter(({ firstSequence, lastSequence }) => firstSequence <= lastSequence);
    arrivals.push({ offset: runOffsets[run] as number, group: name(), number, routeEpoch, earlier });
  };
  const addAwake = (number: GroupNumber): void =>
    add(number, records.routeEpoch(number), records.stays(number), () => state.nameOf(keyOfGroup(number)));
  const asleep: GroupNumber[] = [];
  for (const [number, run] of firstRuns) {
    if ((runSequences[run] as number) <= 1) continue;
    if (names.has(number)) addAwake(number);
    else asleep.push(number);
  }
  if (asleep.length > 0 && mayHaveSleepingArrivals(state)) {
    await sleeping.byNumbers(asleep, (found) => {
      for (const [at, number] of asleep.entries()) {
        const record = found.get(at);
        if (record === undefined) addAwake(number);
        else add(number, record.routeEpoch, lastingPartsIn(record).earlier, () => nameIn(record));
      }
    });
  }
  return arrivals.sort((a, b) => a.offset - b.offset);
}

/** `earlierPartitions` leaves out the stays that their groups have left again. */
function mayHaveSleepingArrivals({ sleep: { lasting } }: PartitionState): boolean {
  if (lasting.sums.former > 0) return true;
  for (const command of lasting.commands.values()) if (command.earlierPartitions.length > 0) return true;
  return false;
}
