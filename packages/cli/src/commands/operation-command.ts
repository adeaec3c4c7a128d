import type { OperationInfo } from '@seriatim/protocol';
import { about, count, fromNow } from '@seriatim/protocol/words';
import type { CommonOptions } from '../options/usage.ts';
import { type Columns, prose, writeTable } from '../output/table.ts';
import { type Terminal, writeJson } from '../output/terminal.ts';
import { noneText, reading, unknownField } from './outage.ts';

const OPERATIONS: Columns<OperationInfo> = {
  // `moveGroups` is `move 3 groups`.
  Operation: ({ kind, total }) =>
    kind === 'moveGroups'
      ? `move ${count(total, 'group')}`
      : kind.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`),
  About: (operation) => prose(operation.about),
  Began: ({ startedMs }) => fromNow(startedMs),
  State: ({ startedMs, endedMs, done, total }) => {
    if (endedMs !== 0) return `done after ${about(endedMs - startedMs)}`;
    return total === 0 ? 'runs' : `${done} of ${total}`;
  },
  'Waits for': ({ waitsFor }) => prose(waitsFor.join('; ')),
};

/** `operation list` */
export function listOperations(terminal: Terminal, options: CommonOptions): Promise<void> {
  return reading(terminal, options, async (admin, call, outage) => {
    const operations = await admin.operations.list(call);
    if (options.json) return writeJson(terminal, { operations, ...unknownField(outage) });
    const empty = noneText(outage, 'operations', 'No operation runs, and none has ended lately.');
    await writeTable(terminal, operations, OPERATIONS, empty);
  });
}
