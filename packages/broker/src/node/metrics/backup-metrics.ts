import { isExpected, overdueMilliseconds } from '../../meta/backup-record.ts';
import type { MetaState } from '../../meta/state.ts';
import type { Time } from '../../runtime/time.ts';
import { by, gauge, type PulledMetric, type Sample } from './pulled-metrics.ts';

/** Every node gives these from its meta state, so they outlast the process that makes backups. */
export function backupMetrics(
  state: Pick<MetaState, 'backups'>,
  clock: Pick<Time, 'wallTime'>,
): PulledMetric[] {
  return [
    gauge(
      'seriatim_backup_last_success_timestamp_seconds',
      'When the last successful backup to a `location` ended, in seconds since 1970. It covers the locations with expected backups, and the newest other one.',
      by(['location'], () =>
        state.backups.flatMap(({ location, succeededAt }): Sample[] =>
          succeededAt === null ? [] : [[{ location }, succeededAt / 1_000]],
        ),
      ),
    ),
    gauge(
      'seriatim_backup_overdue_seconds',
      'For how long an expected backup to a `location` has been overdue, or 0. It is overdue after 1.5 intervals plus 10 minutes without a success.',
      by(['location'], () =>
        state.backups
          .filter(isExpected)
          .map((one) => [{ location: one.location }, overdueMilliseconds(one, clock.wallTime()) / 1_000]),
      ),
    ),
  ];
}
