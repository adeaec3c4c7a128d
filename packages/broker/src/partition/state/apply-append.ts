import type { Entry } from '@seriatim/raft';
import type { AppendHeader } from './append-header.ts';
import type { CommandTarget } from './command-target.ts';
import type { GroupNumber } from './group-key.ts';
import { addIds } from './ids/add-ids.ts';
import { mustHold, ShardFault } from './shard-fault.ts';

/** Applies an append command. Every message takes this path, so it must stay fast. */
export function applyAppend(state: CommandTarget, header: AppendHeader, entry: Entry): void {
  const base = header.baseOffset;
  mustHold(
    base === state.nextOffset,
    `entry ${entry.index} has base offset ${base}, expected ${state.nextOffset}`,
  );
  for (let at = 0; at < header.newGroups; at++) {
    const group = header.newGroup[at] as GroupNumber;
    const start = header.nameStart[at] as number;
    const end = header.nameEnd[at] as number;
    if (state.names.has(group) || state.names.find(entry.data, start, end) >= 0) {
      throw new ShardFault(`entry ${entry.index} declares group ${group}, which is there already`);
    }
    state.addGroup(group, entry.data, start, end);
  }
  const groups: GroupNumber[] = [];
  const hasTimers = header.findTimerChanges(entry.data, (...mark) => state.steps.marks.raise(...mark));
  let offset = base;
  for (let run = 0; run < header.runs; run++) {
    const group = header.group[run] as GroupNumber;
    const count = header.count[run] as number;
    if (group >= 0) {
      // List each group once. If an earlier run of this entry named the group, its last offset is
      // at or above `base`.
      if (!state.names.has(group)) {
        throw new ShardFault(`entry ${entry.index} names unknown group ${group}`);
      }
      if (count > 0 && state.records.lastOffset(group) < base) groups.push(group);
      const changes = hasTimers ? header.changesOf(entry.data, run) : null;
      const placeholders = changes === null ? 0 : (header.placeholders[run] as number);
      applyRun(state, header, entry.index, group, run, offset, placeholders);
      if (changes !== null) {
        state.timers.change(group, changes);
        state.timersChanged(group);
      }
    }
    offset += count;
  }
  if (header.ids > 0) {
    addIds(state.ids, header, entry.data);
    state.listeners.notify((listener) => listener.idsAdded?.());
  }
  if (offset === base) return;
  state.listeners.notify((listener) => listener.changed?.(groups));
  state.nextOffset = offset;
  state.lastTimestamp = header.timestamp;
  state.traffic.note(header);
  state.tail.push({
    entry,
    baseOffset: base,
    records: header.records,
    timestamp: header.timestamp,
    groups,
  });
}

function applyRun(
  state: CommandTarget,
  header: AppendHeader,
  index: number,
  group: GroupNumber,
  run: number,
  offset: number,
  placeholders: number,
): void {
  const records = state.records;
  const routeEpoch = header.routeEpoch[run] as number;
  const count = header.count[run] as number;
  const firstSequence = header.firstSequence[run] as number;
  if (routeEpoch > records.routeEpoch(group)) {
    records.beginEpoch(group, routeEpoch);
    state.ids.drop(group);
  }
  if (routeEpoch !== records.routeEpoch(group) || firstSequence !== records.lastSequence(group) + 1) {
    const before = `epoch ${records.routeEpoch(group)} sequence ${records.lastSequence(group)}`;
    throw new ShardFault(
      `entry ${index}: group ${group} gets epoch ${routeEpoch} sequence ${firstSequence} after ${before}`,
    );
  }
  const lastOffset = count > 0 ? offset + count - 1 : records.lastOffset(group);
  records.advance(group, firstSequence + count - 1, lastOffset, header.timestamp);
  const producer = header.producer[run] as number;
  if (producer === 0) return;
  const fence = state.fences.epoch(producer);
  if (fence > 0 && (header.epoch[run] as number) < fence) {
    throw new ShardFault(
      `entry ${index}: producer ${producer} appends with an epoch below its fence ${fence}`,
    );
  }
  records.remember(
    group,
    producer,
    header.epoch[run] as number,
    header.producerSequence[run] as number,
    count + placeholders,
    header.checksum[run] as number,
    offset,
    firstSequence,
    header.timestamp,
    index,
    state.fences,
  );
}
