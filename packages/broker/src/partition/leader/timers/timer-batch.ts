import { crc32 } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import {
  encodeGroupField,
  encodeMessage,
  messageSize,
  TIMER_DUE_HEADER,
  TIMER_HEADER,
  WireWriter,
} from '@seriatim/protocol';
import type { AppendBatch } from '../../../contracts/cluster.ts';
import { type GroupNumber, keyOfGroup } from '../../state/group-key.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import type { Timer } from '../../state/timers/timer-list.ts';

/** Builds the batch that removes these timers. `fire` also stores their messages. */
export function timerBatch(
  state: PartitionState,
  groups: ReadonlyMap<GroupNumber, readonly Timer[]>,
  action: 'fire' | 'cancel',
): AppendBatch {
  const body = new WireWriter(256 * groups.size);
  const runs = [...groups].map(([group, timers]) => {
    const start = body.length;
    const field = encodeGroupField(state.nameOf(keyOfGroup(group)));
    let nameEnd = 0;
    for (const { name, due, message } of timers) {
      const headers = [
        { name: TIMER_HEADER, value: name },
        { name: TIMER_DUE_HEADER, value: `${due}` },
      ];
      const content = { value: '', headers };
      // The timer's own fields follow the group, so the two headers come last.
      const size = messageSize(content, field.length + message.length);
      encodeMessage(body, content, Buffer.concat([field, message]), size);
      nameEnd ||= body.length - size + field.length;
    }
    const changes = timers.map(({ name }) => ({ name, cancel: true, afterMs: 0, atMs: 0, message: null }));
    return { group, start, end: body.length, nameEnd, changes };
  });
  return {
    // The batch never leaves its partition.
    shard: 0 as ShardId,
    producerId: 0,
    producerEpoch: 0,
    runs: runs.length,
    groupStart: runs.map(({ group, nameEnd }) => nameEnd - state.names.view(group).length),
    groupEnd: runs.map(({ nameEnd }) => nameEnd),
    routeEpoch: runs.map(({ group }) => state.records.routeEpoch(group)),
    count: runs.map(({ changes }) => changes.length),
    producerSequence: runs.map(() => 0),
    checksum: runs.map(({ start, end }) => crc32(body.view(start, end))),
    bodyEnd: runs.map(({ end }) => end),
    body: body.view(),
    timers: runs.map(({ changes }) => ({ changes, timersOnly: action === 'cancel', byLeader: true })),
  };
}
