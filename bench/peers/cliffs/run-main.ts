/**
 * `npm run bench -- cliffs`: loads that are one step away from the best case, such as one hot key
 * or a loud neighbour. Each row has new clusters, and each build uses its own SDK.
 */
import { parseArgs } from 'node:util';
import {
  callersPath,
  heading,
  progress,
  rowsNamed,
  runCommand,
  SHARED_OPTIONS,
  sharedOptions,
  sharedUsage,
} from '../command.ts';
import { Disk } from '../disk.ts';
import { JSON_USAGE, jsonNote, jsonOption } from '../json-option.ts';
import { allowProbes } from '../own/deployment.ts';
import { keepingOnFailure, measureOwnRow } from '../own/own-row.ts';
import { type Line, table } from '../report.ts';
import { Sandbox } from '../sandbox.ts';
import { hotCalls, httpCalls, manyCalls, manyStates } from './call-rows.ts';
import { NEIGHBOUR_ROWS } from './neighbour-rows.ts';
import { hotIds, json, sixNodes } from './send-rows.ts';

const ROWS = [hotCalls, hotIds, manyCalls, httpCalls, manyStates, ...NEIGHBOUR_ROWS, json, sixNodes];

const USAGE = `Usage: npm run bench -- cliffs [OPTIONS]${sharedUsage(ROWS)}${JSON_USAGE}
  --seconds N      the time of a round of hot-key, callers and http; below 120
  --profile DIR    write a CPU profile of each process in the last round; all rounds get slower`;

await runCommand(USAGE, parseOptions, async (options) => {
  const sandbox = new Sandbox();
  const run = { ...options, sandbox, disk: new Disk(sandbox.directory) };
  progress(`Starting in ${sandbox.directory}`);
  if (options.profile !== undefined) await allowProbes();
  const lines: Line[] = [];
  const tables = (): string[] => [
    heading(options),
    options.rows.includes(json) ? jsonNote(options.json) : '',
    table('Calls or messages per second, or the unit of the row', lines),
  ];
  for (const row of options.rows) {
    lines.push(...(await keepingOnFailure(tables, row.name, () => measureOwnRow(row, run))).results);
  }
  return tables();
});

function parseOptions(args: readonly string[]) {
  const { values } = parseArgs({
    args: [...args],
    options: {
      ...SHARED_OPTIONS,
      json: { type: 'string' },
      profile: { type: 'string' },
      seconds: { type: 'string' },
    },
  });
  const profile = values.profile === undefined ? undefined : callersPath(values.profile);
  const callSeconds = values.seconds === undefined ? undefined : Number(values.seconds);
  if (callSeconds !== undefined && !(callSeconds > 0)) throw new Error('--seconds needs a number above 0.');
  return {
    ...sharedOptions(values),
    rows: rowsNamed(ROWS, values.rows),
    json: jsonOption(values.json),
    profile,
    callSeconds,
  };
}
