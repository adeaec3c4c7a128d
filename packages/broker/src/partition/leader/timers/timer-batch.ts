import { ByteWriter, crc32 } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import type { AppendBatch } from '../../../contracts/cluster.ts';
import { removalOf, type Timer } from '../../../contracts/timers.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import { writeFired } from '../../state/timers/fired-message.ts';
import { PHASE_ARRIVED } from '../../state/timers/timer-table.ts';
import type { Appender } from '../append/appender.ts';
import type { LeaderContext } from '../term/leader-context.ts';

/** Builds the batch that fires or removes these timers. */
export function timerBatch(
  state: PartitionState,
  groups: ReadonlyMap<GroupNumber, readonly Timer[]>,
  action: 'fire' | 'cancel',
): AppendBatch {
  const body = new ByteWriter(256 * groups.size);
  const runs = [...groups].map(([group, timers]) => {
    const start = body.length;
    const groupName = state.names.view(group);
    let nameEnd = 0;
    // A run that only removes timers needs one placeholder.
    const messages = action === 'fire' ? timers : timers.slice(0, 1);
    for (const timer of messages) {
      const end = writeFired(body, groupName, timer);
      nameEnd ||= end;
    }
    const changes = timers.map(({ name, origin }) => removalOf(name, origin));
    const nameStart = nameEnd - groupName.length;
    return { group, start, end: body.length, nameStart, nameEnd, changes, count: messages.length };
  });
  return {
    // The batch never leaves its partition.
    shard: 0 as ShardId,
    producerId: 0,
    producerEpoch: 0,
    runs: runs.length,
    groupStart: runs.map(({ nameStart }) => nameStart),
    groupEnd: runs.map(({ nameEnd }) => nameEnd),
    routeEpoch: runs.map(({ group }) => state.records.routeEpoch(group)),
    count: runs.map(({ count }) => count),
    producerSequence: runs.map(() => 0),
    checksum: runs.map(({ start, end }) => crc32(body.view(start, end))),
    bodyEnd: runs.map(({ end }) => end),
    body: body.view(),
    timers: runs.map(({ changes }) => ({ changes, timersOnly: action === 'cancel', byLeader: true })),
  };
}

/** An unfinished move may install the group again, which it can't do after an append. */
export function mayChangeTimers(
  options: Pick<LeaderContext, 'routeEpochOf' | 'state'> & { readonly appender: Pick<Appender, 'isClosing'> },
  group: GroupNumber,
): boolean {
  const { appender, routeEpochOf, state } = options;
  if (appender.isClosing(group)) return false;
  if (state.timers.phaseOf(group) !== PHASE_ARRIVED || state.records.lastOffset(group) >= 0) return true;
  return routeEpochOf(state.names.view(group)) === state.records.routeEpoch(group);
}
