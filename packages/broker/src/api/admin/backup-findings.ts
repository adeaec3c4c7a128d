import type { Finding } from '@seriatim/protocol';
import { about, span } from '@seriatim/protocol/words';
import { type BackupRecord, overdueMilliseconds } from '../../meta/backup-record.ts';
import { finding } from './findings.ts';

const RUNBOOK = 32;

/** Says which expected backups are overdue. */
export function* backupFindings(records: readonly BackupRecord[], now: number): Generator<Finding> {
  for (const record of records) {
    if (overdueMilliseconds(record, now) === 0) continue;
    const { location, everyMs, succeededAt, awaitedSince } = record;
    const age = now - (succeededAt ?? awaitedSince);
    const problem =
      age < 0
        ? `A clock was wrong, so the age of the last backup to ${location} is unknown.`
        : `No backup to ${location} has succeeded for ${about(age)}.`;
    yield finding(
      RUNBOOK,
      `${problem} The interval is ${span(everyMs)}.`,
      'Check that `backup create` runs, and read its output. If you have ended these backups: npx seriatim backup expect LOCATION never',
    );
  }
}
