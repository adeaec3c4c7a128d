import type { LogReader } from '../../read/log-reader.ts';
import { type GroupKey, groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import { FLAG_BEHIND } from '../../state/subscription-rows.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { GroupQueues } from './group-queues.ts';
import type { UncommittedProgress } from './uncommitted-progress.ts';

export interface RemovedOptions extends Pick<DispatchContext, 'log' | 'state'> {
  readonly progress: UncommittedProgress;
  readonly groups: Pick<GroupQueues, 'active'>;
}

/**
 * Counts the messages that a subscription loses when retention removes records that the scan has
 * not reached. It leaves out groups that are behind: they count their losses when they are read.
 *
 * The count begins with the low watermark minus `progress.done`. Two corrections follow:
 * - Add settled messages that are still stored, because `done` includes them.
 * - Subtract removed messages of groups that are behind, because `done` does not include them.
 *
 * One formula gives both corrections: the group's last settled sequence minus its last removed
 * sequence. Rejects if the log cannot be read.
 */
export async function countRemoved({ groups, log, progress, state }: RemovedOptions): Promise<number> {
  const { lowWatermark, records } = state;
  const { rows } = progress;
  const keys: GroupKey[] = [];
  let lost = lowWatermark - progress.done;
  let ungroupedTo = 0;
  for (let row = 0; row < rows.count; row++) {
    const key = rows.key(row);
    const isAhead = rows.next(row) > lowWatermark;
    if (!isAhead && (rows.flags(row) & FLAG_BEHIND) === 0) continue;
    if (!state.isDense(key)) {
      ungroupedTo = rows.next(row);
    } else if (key === UNGROUPED_KEY || rows.routeEpoch(row) === records.routeEpoch(groupOfKey(key))) {
      lost += rows.settled(row);
      keys.push(key);
    }
  }
  const ungrouped = state.isDense(UNGROUPED_KEY) ? undefined : groups.active.get(UNGROUPED_KEY);
  if (ungrouped !== undefined) lost -= ungrouped.inFlightMessages + ungrouped.readAheadMessages;
  for (const key of keys) lost -= await lastRemoved(key, state, log);
  await log.findRun(UNGROUPED_KEY, lowWatermark, ungroupedTo, ({ count }) => {
    lost += count;
  });
  return Math.max(0, lost);
}

/** Sequence of a group's last message before the low watermark. */
async function lastRemoved(key: GroupKey, state: PartitionState, log: LogReader): Promise<number> {
  const { lowWatermark, records } = state;
  if (key === UNGROUPED_KEY) return lowWatermark;
  const last = records.lastSequence(groupOfKey(key));
  if (records.lastOffset(groupOfKey(key)) < lowWatermark) return last;
  const head = await log.head(key, lowWatermark);
  return head === null ? last : head.sequence - 1;
}
