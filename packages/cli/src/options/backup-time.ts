/** The options `--at` and `--keep` of the backup commands. */
import { readTimeOption } from '@seriatim/protocol/settings';
import { InvalidArgumentError } from 'commander';

const TIME = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:?\d\d)$/;

/** Arguments for `command.option`. The value is in milliseconds since 1970. */
export const AT_OPTION: readonly [string, string, (text: string) => number] = [
  '--at <time>',
  'use the last backup at or before this time, such as 2027-01-31T09:00Z (default: the newest)',
  backupTime,
];

/** Parses `--keep` into milliseconds. Without a unit, `7` would remove nearly all backups. */
export function keepTime(text: string): number {
  const milliseconds = /\d$/.test(text) ? undefined : readTimeOption(text);
  if (milliseconds !== undefined && milliseconds > 0) return milliseconds;
  throw new InvalidArgumentError('Give a time above 0 with its unit, such as 12h or 7d.');
}

/** A relative or local time could mean another backup on each node. */
function backupTime(text: string): number {
  const day = TIME.exec(text)?.[1];
  const timeMs = Date.parse(text);
  // Date.parse turns February 30 into a day in March.
  if (day !== undefined && !Number.isNaN(timeMs) && new Date(day).toISOString().startsWith(day))
    return timeMs;
  throw new InvalidArgumentError('Give a date and a time with its zone, such as 2027-01-31T09:00Z.');
}
