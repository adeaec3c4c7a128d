/** The calls of the service BackupWatch. */
import { type BackupWatchMethod, RefusalError } from '@seriatim/protocol';
import { isExpected } from '../../meta/backup-record.ts';
import type { ApiContext, Handlers } from '../context.ts';

const LOCATION_LENGTH_MAX = 1_024;

export const BACKUP_WATCH_HANDLERS: Handlers<BackupWatchMethod> = {
  async ReportBackup(context, { location, everyMs, succeeded }, deadline) {
    await submit(context, { location, everyMs: everyMs || null, succeeded }, deadline);
    return {};
  },
  async ExpectBackups(context, { location, everyMs }, deadline) {
    await submit(context, { location, everyMs, succeeded: false }, deadline);
    return { locations: context.state.backups.filter(isExpected).map((one) => one.location) };
  },
};

async function submit(
  context: ApiContext,
  news: { readonly location: string; readonly everyMs: number | null; readonly succeeded: boolean },
  deadline: number,
): Promise<void> {
  const { location } = news;
  if (location === '' || location.length > LOCATION_LENGTH_MAX || /\p{Cc}/u.test(location)) {
    const message = `a location must have 1 to ${LOCATION_LENGTH_MAX} characters, and no control character`;
    throw new RefusalError('INVALID_REQUEST', message);
  }
  await context.submitChecked({ type: 'noteBackup', ...news, time: context.clock.wallTime() }, deadline);
}
