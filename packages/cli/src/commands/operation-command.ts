import type { OperationInfo } from '@seriatim/protocol';
import { about, count, fromNow } from '@seriatim/protocol/words';
import { withAdmin } from '../options/clients.ts';
import type { CommonOptions } from '../options/usage.ts';
import { type Columns, writeTable } from '../output/table.ts';
import { type Terminal, writeJson } from '../output/terminal.ts';

const OPERATIONS: Columns<OperationInfo> = {
  // `moveGroups` is `move 3 groups`.
  Operation: ({ kind, total }) =>
    kind === 'moveGroups'
      ? `move ${count(total, 'group')}`
      : kind.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`),
  About: (operation) => operation.about,
  Began: ({ startedMs }) => fromNow(startedMs),
  State: ({ startedMs, endedMs, done, total }) => {
    if (endedMs !== 0) return `done after ${about(endedMs - startedMs)}`;
    return total === 0 ? 'runs' : `${done} of ${total}`;
  },
  'Waits for': ({ waitsFor }) => waitsFor.join('; '),
};

/** `operation list` */
export async function listOperations(terminal: Terminal, options: CommonOptions): Promise<void> {
  const operations = await withAdmin(options, (admin, call) => admin.listOperations(call));
  if (options.json) await writeJson(terminal, { operations });
  else await writeTable(terminal, operations, OPERATIONS, 'No operation runs, and none has ended lately.');
}
