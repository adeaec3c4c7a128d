import type { Head, LogReader } from '../../read/log-reader.ts';
import { type GroupKey, groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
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
export async function countRemoved(
  { groups, log, progress, state }: RemovedOptions,
  lastRemoved: LastRemoved = new LastRemoved(log),
): Promise<number> {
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
  for (const key of keys) lost -= await lastRemoved.of(key);
  await log.findRun(UNGROUPED_KEY, lowWatermark, ungroupedTo, ({ count }) => {
    lost += count;
  });
  return Math.max(0, lost);
}

/** Finds the sequence of a group's last message before the low watermark. */
export class LastRemoved {
  readonly #log: LogReader;
  /** The first stored message of each group that was asked for. It stays so until it is removed. */
  readonly #heads = new Map<GroupKey, Pick<Head, 'offset' | 'sequence'>>();

  constructor(log: LogReader) {
    this.#log = log;
  }

  /** Rejects if the log cannot be read. */
  async of(key: GroupKey): Promise<number> {
    const { lowWatermark, records } = this.#log.state;
    if (key === UNGROUPED_KEY) return lowWatermark;
    const last = records.lastSequence(groupOfKey(key));
    if (records.lastOffset(groupOfKey(key)) < lowWatermark) return last;
    const known = this.#heads.get(key);
    const head = known && known.offset >= lowWatermark ? known : await this.#log.head(key, lowWatermark);
    if (head === null) return last;
    this.#heads.set(key, { offset: head.offset, sequence: head.sequence });
    return head.sequence - 1;
  }

  /** Forgets the messages that are removed. */
  tidy(): void {
    const { lowWatermark } = this.#log.state;
    for (const [key, { offset }] of this.#heads) if (offset < lowWatermark) this.#heads.delete(key);
  }
}
