/** Parsers of the time between two backups, for commander. */
import { InvalidArgumentError } from 'commander';
import { age, duration } from './usage.ts';

/** Each backup pauses the cluster's writes for a moment. */
const INTERVAL_MILLISECONDS_MIN = 1_000;

/** Returns milliseconds. */
export const backupInterval = (text: string): number => interval(text, duration);

/** Also accepts `never`, which is 0. No timer waits for this interval, so it may be longer. */
export const expectedInterval = (text: string): number => (text === 'never' ? 0 : interval(text, age));

function interval(text: string, parse: (text: string) => number): number {
  if (/^\d+$/.test(text)) throw new InvalidArgumentError('It needs a unit, as in 30s, 5m, 1h or 1d.');
  const milliseconds = parse(text);
  if (milliseconds >= INTERVAL_MILLISECONDS_MIN) return milliseconds;
  throw new InvalidArgumentError('It must be at least 1s.');
}
