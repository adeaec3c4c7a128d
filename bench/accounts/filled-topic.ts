/** The note in a kept directory that says which accounts it has. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Shape } from './accounts.ts';

const FILE = 'accounts.json';

export interface FilledTopic {
  readonly shape: Shape;
  /** The offset of each partition after the first messages of all accounts. */
  readonly ends: readonly number[];
}

/** Undefined if the directory is empty or missing. */
export function loadFilled(directory: string): FilledTopic | undefined {
  if (!existsSync(directory) || readdirSync(directory).length === 0) return undefined;
  const path = join(directory, FILE);
  if (!existsSync(path)) throw new Error(`${directory} has no complete fill; name an empty directory`);
  return JSON.parse(readFileSync(path, 'utf8'));
}

export function saveFilled(directory: string, filled: FilledTopic): void {
  writeFileSync(join(directory, FILE), JSON.stringify(filled));
}
