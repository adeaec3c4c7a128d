/** Parsers of the time between two backups, for commander. */
import { InvalidArgumentError } from 'commander';
import { duration } from './usage.ts';

/** Each backup pauses the cluster's writes for a moment. */
const INTERVAL_MILLISECONDS_MIN = 1_000;

/** Returns milliseconds. */
export function backupInterval(text: string): number {
  if (/^\d+$/.test(text)) throw new InvalidArgumentError('It needs a unit, as in 30s, 5m, 1h or 1d.');
  const milliseconds = duration(text);
  if (milliseconds >= INTERVAL_MILLISECONDS_MIN) return milliseconds;
  throw new InvalidArgumentError('It must be at least 1s.');
}

/** Also accepts `never`, which is 0. */
export const expectedInterval = (text: string): number => (text === 'never' ? 0 : backupInterval(text));
