/**
 * What the partitions of a topic receive, and which groups have to move so that each receives the
 * same. See docs/decisions/messages/021-balance.md.
 */

/** A message costs as much work as this many further bytes. */
const BYTES_PER_MESSAGE = 100;
/**
 * Groups move when a partition's load is further from the mean than this. The other half of the
 * promised 10 % is for changes from second to second.
 */
const DEVIATION_MAX = 0.05;
/** Moves then bring every partition this close to the mean, so that the balance lasts. */
const DEVIATION_AFTER = 0.025;

/** Measured loads of groups may be wrong by this part. */
const UNCERTAINTY = 0.1;

/** A change of the traffic can be seen in the smoothed rates after this time. */
export const SETTLED_MILLISECONDS = 30_000;
/** Most groups of a topic that a plan looks at. */
const GROUPS_MAX = 16_384;

/** Smoothed over some seconds. */
export interface Traffic {
  readonly bytesPerSecond: number;
  readonly messagesPerSecond: number;
}
export interface GroupTraffic extends Traffic {
  readonly group: string;
}
export interface PartitionTraffic extends Traffic {
  /** The groups with the highest load, sorted. */
  readonly groups: readonly GroupTraffic[];
}

/** What replicas have applied since they were opened. */
export interface AppliedLoad {
  /** See {@link loadOf}. */
  readonly load: number;
  readonly messages: number;
  /** The log entries that held these messages. */
  readonly entries: number;
}

/** A group that shall move to another partition. */
export interface PlannedMove {
  readonly group: string;
  readonly from: number;
  readonly to: number;
}

/** The work that these bytes and messages make, in one number. */
export const loadOf = (bytes: number, messages: number): number => bytes + messages * BYTES_PER_MESSAGE;

const loadOfTraffic = ({ bytesPerSecond, messagesPerSecond }: Traffic): number =>
  loadOf(bytesPerSecond, messagesPerSecond);

/** Sorts the highest load first. */
export const byLoad = (left: Traffic, right: Traffic): number => loadOfTraffic(right) - loadOfTraffic(left);

/** How many groups each partition of a topic is asked for, to plan moves. */
export const groupsToAsk = (partitions: number): number => Math.ceil(GROUPS_MAX / partitions);

interface GroupLoad {
  readonly group: string;
  readonly load: number;
}

/** Loads without the groups that alone exceed the mean, because no move can balance those. */
export interface ComparedLoads {
  readonly mean: number;
  readonly loads: readonly number[];
  /** Groups that may move, for each partition. */
  readonly groups: readonly (readonly GroupLoad[])[];
}

/**
 * Decides which groups are left out. If a group is so close to the mean that the measurement can't
 * tell, the present placement decides: it counts as balanced if it is so with or without the group.
 * Otherwise each plan might undo the one before.
 */
export function compareLoads(partitions: readonly PartitionTraffic[]): ComparedLoads {
  const groups = partitions.map((partition) =>
    partition.groups.map((rate) => ({ group: rate.group, load: loadOfTraffic(rate) })),
  );
  const hottest = groups.flatMap((some, partition) => some.map((one) => ({ ...one, partition })));
  hottest.sort((left, right) => right.load - left.load);
  let compared: ComparedLoads = withMean(partitions.map(loadOfTraffic), groups);
  let best = compared;
  let isCertain = true;
  for (const { load, partition } of hottest) {
    if (load <= compared.mean * (1 - UNCERTAINTY)) break;
    isCertain &&= load > compared.mean * (1 + UNCERTAINTY);
    compared = withMean(
      compared.loads.map((one, at) => (at === partition ? without(one, load) : one)),
      compared.groups.map((some, at) => (at === partition ? some.slice(1) : some)),
    );
    if (isCertain || deviationOf(compared) < deviationOf(best)) best = compared;
  }
  return best;
}

/**
 * A partition's load without one of its groups. Rates are rounded, so the load without the only
 * group is not exactly 0, and may even be below it.
 */
const without = (sum: number, load: number): number => (sum - load > sum / 1e6 ? sum - load : 0);

const withMean = (loads: readonly number[], groups: ComparedLoads['groups']): ComparedLoads => ({
  mean: loads.reduce((sum, load) => sum + load, 0) / loads.length,
  loads,
  groups,
});

/** How far a partition is from the mean at most, as a part of the mean. */
const deviationOf = ({ loads, mean }: ComparedLoads): number =>
  Math.max(...loads.map((load) => Math.abs(load - mean))) / mean;

/**
 * Plans moves that bring the partitions into balance, at most `movesMax`, the most useful first.
 * Each one brings the partition with the highest load and that with the lowest as close together as
 * one group can.
 */
export function planMoves(
  compared: ComparedLoads,
  movesMax: number,
  mayMove: (group: string) => boolean = () => true,
): readonly PlannedMove[] {
  const { mean } = compared;
  const loads = [...compared.loads];
  const groups = compared.groups.map((some) => new Set(some.filter(({ group }) => mayMove(group))));
  const moves: PlannedMove[] = [];
  if (mean === 0 || deviationOf(compared) <= DEVIATION_MAX) return [];
  while (moves.length < movesMax && deviationOf({ ...compared, loads }) > DEVIATION_AFTER) {
    const lowest = Math.min(...loads);
    const givers = loads.map((load, at) => (groups[at]?.size === 0 ? Number.NEGATIVE_INFINITY : load));
    const highest = Math.max(...givers);
    if (highest <= lowest) break;
    const from = givers.indexOf(highest);
    const to = loads.indexOf(lowest);
    const best = bestFit(groups[from] ?? [], highest - lowest);
    if (best === undefined) {
      groups[from]?.clear();
      continue;
    }
    groups[from]?.delete(best);
    loads[from] = highest - best.load;
    loads[to] = lowest + best.load;
    moves.push({ group: best.group, from, to });
  }
  return moves;
}

/** The group whose move brings two partitions with this distance closest together. */
function bestFit(groups: Iterable<GroupLoad>, distance: number): GroupLoad | undefined {
  const distanceAfter = ({ load }: GroupLoad): number => Math.abs(distance - 2 * load);
  let best: GroupLoad | undefined;
  for (const group of groups) {
    if (distanceAfter(group) < (best === undefined ? distance : distanceAfter(best))) best = group;
  }
  return best;
}
