/** What the cluster remembers of the backups to one location. Times are milliseconds since 1970. */
export interface BackupRecord {
  readonly location: string;
  /** 0: the cluster expects no further backup there. */
  readonly everyMs: number;
  /** When the last successful run ended. Null: the cluster knows of none. */
  readonly succeededAt: number | null;
  /** The last success or the start of the expectation, whichever came last. */
  readonly awaitedSince: number;
}

/** Runs differ in length, and a failed one needs time for its retry. */
const INTERVALS_MAX = 1.5;
const GRACE_MILLISECONDS = 10 * 60_000;

export const isExpected = ({ everyMs }: BackupRecord): boolean => everyMs > 0;

/** For how long the next backup has been overdue. 0: it is not. */
export function overdueMilliseconds(record: BackupRecord, now: number): number {
  if (!isExpected(record)) return 0;
  // A time far in the future comes from a wrong clock, and must not silence the alert until then.
  const distance = Math.abs(now - record.awaitedSince);
  return Math.max(0, distance - INTERVALS_MAX * record.everyMs - GRACE_MILLISECONDS);
}
