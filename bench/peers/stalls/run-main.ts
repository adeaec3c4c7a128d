/**
 * `npm run bench -- stalls`: the rows with millions of items. It creates about 15 GB of data for
 * each build, kills the nodes, and then measures on copies.
 *
 * - Run `restart-groups` alone and with `--keep`, so that a failure does not lose its data. Don't
 *   compare its time to store a group between scales: a smaller scale allows fewer awake groups.
 * - Kept data needs the same ports again. Delete it after you change how nodes write their files.
 * - `image` begins when the file appears, so it leaves out the first node's snapshot and sync.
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
import { allowProbes } from '../own/deployment.ts';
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
  await allowProbes();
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
