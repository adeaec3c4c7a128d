import * as client from '@seriatim/client';
import { count } from '@seriatim/protocol/words';
import { UsageError } from '../options/usage.ts';
import { note, type Terminal, writeJson } from '../output/terminal.ts';
import { compareBuilds } from './bench-compare.ts';
import { isSound, writeComparison, writeReport } from './bench-report.ts';
import { type BenchOptions, BenchRun } from './bench-run.ts';

/** `bench`. Returns true if everything was acknowledged and came back in order. */
export async function bench(terminal: Terminal, options: BenchOptions): Promise<boolean> {
  requireConsume(options);
  const { messages, size, groups, compare, json } = options;
  note(
    terminal,
    `${count(messages, 'message')} of ${size} bytes in ${count(groups, 'group')}; a quarter is the warm-up`,
  );
  if (compare === undefined) {
    const report = await new BenchRun({ terminal, options, client, awaitTurn: async () => {} }).measure();
    await (json ? writeJson(terminal, report) : writeReport(terminal, report));
    return isSound(report);
  }
  const reports = await compareBuilds(compare, options);
  await (json ? writeJson(terminal, reports) : writeComparison(terminal, reports));
  return isSound(reports.this) && isSound(reports.other);
}

/** Refuses options that have no effect without --consume. */
function requireConsume({ consume, run, stallTimeout }: BenchOptions): void {
  if (consume === true) return;
  if (run === true) throw new UsageError('--run needs --consume');
  if (stallTimeout !== undefined) throw new UsageError('--stall-timeout needs --consume');
}
