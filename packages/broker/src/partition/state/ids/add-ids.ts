import { ByteReader } from '@seriatim/bytes';
import { RUN_ID_WORDS } from '../../../contracts/ids.ts';
import type { AppendHeader } from '../append-header.ts';
import type { GroupNumber } from '../group-key.ts';
import { mustHold } from '../shard-fault.ts';
import { type IdRow, newRow, setRun, setWindow, stampOfTime } from './id-row.ts';
import type { IdTable } from './id-table.ts';

// These serve all calls, so that an id allocates nothing.
const id: Int32Array = new Int32Array(RUN_ID_WORDS);
const row: IdRow = newRow();

/** Adds the ids of an append command to the table. `header` has read `data`. */
export function addIds(table: IdTable, header: AppendHeader, data: Uint8Array): void {
  const reader = new ByteReader(data, header.idsStart, header.timersStart);
  const parts = new ByteReader(data, header.partsStart, header.timersStart);
  const stamp = stampOfTime(header.timestamp);
  let end = header.baseOffset;
  let following = 0;
  for (let run = -1, left = header.ids; left > 0; left--) {
    const next = reader.u32();
    const group = header.group[next] as GroupNumber;
    const isLater = next > run || (next === run && following > 0);
    mustHold(isLater && next < header.runs && group >= 0, 'append command: an id has no group');
    while (run < next) end += header.count[++run] as number;
    for (let word = 0; word < RUN_ID_WORDS; word++) id[word] = reader.u32();
    const count = header.count[run] as number;
    following = parts.done ? 0 : parts.varint();
    mustHold(following === 0 || following < count, 'append command: a part is outside its run');
    if (count === 0) setRun(row, id, 0, group, 0, 0);
    else
      setRun(
        row,
        id,
        0,
        group,
        end - following - 1,
        (header.firstSequence[run] as number) + count - following - 1,
      );
    setWindow(row, stamp, false);
    table.add(row);
  }
}
