/** `npm run bench -- stalls`: the rows with millions of items; see docs/reference/peers.md. */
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
import { allowMemoryProbes } from '../own/deployment.ts';
import { itemTable, measureOwnRow, type OwnLines } from '../own/own-row.ts';
import { table } from '../report.ts';
import { Sandbox } from '../sandbox.ts';
import { ROWS } from './rows.ts';

const USAGE = `Usage: npm run bench -- stalls [OPTIONS]${sharedUsage(ROWS)}
  --keep DIR       keep the filled data in this directory, and use what it has`;

await runCommand(USAGE, parseOptions, async (options) => {
  const sandbox = new Sandbox();
  const disk = new Disk(sandbox.directory);
  progress(`Starting in ${sandbox.directory}`);
  await allowMemoryProbes();
  const measured: OwnLines[] = [];
  for (const row of options.rows) measured.push(await measureOwnRow(row, { ...options, sandbox, disk }));
  const results = measured.flatMap((lines) => lines.results);
  return [heading(options), table('Load', results), itemTable(measured)];
});

function parseOptions(args: readonly string[]) {
  const { values } = parseArgs({ args: [...args], options: { ...SHARED_OPTIONS, keep: { type: 'string' } } });
  const keep = values.keep === undefined ? undefined : callersPath(values.keep);
  return { ...sharedOptions(values), rows: rowsNamed(ROWS, values.rows), keep };
}
