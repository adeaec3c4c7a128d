/** Reads the values of the programs' options. */
import { readSize } from '@seriatim/protocol/words';

export function positiveNumber(option: string, text: string): number {
  const value = Number(text);
  if (!Number.isFinite(value) || value <= 0) throw new Error(`--${option} needs a number above 0`);
  return value;
}

export function limitBytesOf(text: string): number {
  const bytes = readSize(text);
  if (!bytes) throw new Error('--limit needs a size, such as 512MiB');
  return bytes;
}
