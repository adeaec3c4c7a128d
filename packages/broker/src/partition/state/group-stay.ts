import type { StayStatus } from '../../contracts/partition.ts';
import { groupAt, nameKey } from './former-groups.ts';
import type { PartitionState } from './partition-state.ts';

/** What this replica knows of a group in one epoch of its route. See {@link StayStatus}. */
export function stayOf(state: PartitionState, group: string, routeEpoch: number): StayStatus {
  const { former, names, records } = state;
  const name = Buffer.from(group, 'utf8');
  const newest = names.find(name, 0, name.length);
  const left = former.of(nameKey(name)).at(-1);
  const isOver =
    newest >= 0
      ? routeEpoch < records.routeEpoch(newest)
      : routeEpoch <= Math.max(state.highestForgotten, left === undefined ? 0 : records.routeEpoch(left));
  const number = groupAt(state, name, routeEpoch);
  return { isOver, earlier: number < 0 ? [] : records.stays(number) };
}
