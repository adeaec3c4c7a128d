/** Earlier releases wrote a single backup into the file `manifest`, in place of a list. */
import { bytesOf, type Manifest, sha256 } from '../backup-directory.ts';
import type { CatalogEntry } from '../catalog.ts';

/** The version of such a file. */
export const SINGLE_VERSION = 1;

/** What an entry has, and the manifest of a single backup lacks. */
interface EntryFacts extends Pick<CatalogEntry, 'keepMs' | 'topics'> {
  /** The number of its run. */
  readonly number: number;
}

/** True if an interrupted run has moved this backup into the history. */
export function isInHistory(manifest: Manifest, history: readonly CatalogEntry[]): boolean {
  const hash = hashOf(manifest);
  return history.some(({ run }) => run.endsWith(hash));
}

/** The entry that stands for a single backup in a catalog. */
export const entryOfSingle = (manifest: Manifest, { number, keepMs, topics }: EntryFacts): CatalogEntry => ({
  run: `${number}-${hashOf(manifest)}`,
  parent: null,
  timeMs: manifest.timeMs,
  commandTimeMs: manifest.timeMs,
  keepMs,
  clusterId: manifest.clusterId,
  topics,
  bytes: bytesOf(manifest),
  droppedTopics: [],
});

const hashOf = (manifest: Manifest): string => sha256(JSON.stringify(manifest)).slice(0, 16);
