/** The command on what the cluster remembers of its backups. */
import { type BackupRecord, isExpected } from '../backup-record.ts';
import type { MetaTables } from '../meta-tables.ts';
import { DONE, type Done, type Refused, refused } from '../model.ts';

const EXPECTED_LOCATIONS_MAX = 16;

interface BackupNews {
  readonly location: string;
  /** Null leaves the expectation as it is, and 0 ends it. */
  readonly everyMs: number | null;
  readonly succeeded: boolean;
  readonly time: number;
}

export function noteBackup(tables: MetaTables, news: BackupNews): Done | Refused {
  const { location, succeeded, time } = news;
  const old = tables.backups.find((one) => one.location === location);
  // A process that starts again and again, and always fails, must not put off the alert.
  const keepsWaiting = old !== undefined && isExpected(old) && !succeeded;
  const record: BackupRecord = {
    location,
    everyMs: news.everyMs ?? old?.everyMs ?? 0,
    succeededAt: succeeded ? time : (old?.succeededAt ?? null),
    awaitedSince: keepsWaiting ? old.awaitedSince : time,
  };
  const all = [...tables.backups.filter((one) => one !== old), record];
  const expected = all.filter(isExpected);
  if (expected.length > EXPECTED_LOCATIONS_MAX) {
    const message = `the cluster expects backups at ${EXPECTED_LOCATIONS_MAX} locations, its limit; end one with: seriatim backup expect LOCATION never`;
    return refused('INVALID_REQUEST', message);
  }
  // A script may use a new folder each day, so only the newest of the other locations stays.
  const others = all.filter((one) => !isExpected(one) && one.succeededAt !== null);
  if (!succeeded) others.sort((a, b) => (a.succeededAt ?? 0) - (b.succeededAt ?? 0));
  tables.backups = [...expected, ...others.slice(-1)];
  return DONE;
}
