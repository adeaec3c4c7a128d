import type { BackupLocation } from '../location.ts';
import { listBackups, openBackup } from '../open-backup.ts';
import { findBackedUpTopic } from './backed-up-topic.ts';

/**
 * The time of the last backup that has a topic of this name; null: there is none. With
 * `onlyDropped`, the next backup must lack that topic, although a new one may have its name.
 */
export async function findLastCopy(
  location: BackupLocation,
  name: string,
  { onlyDropped = false }: { readonly onlyDropped?: boolean } = {},
): Promise<number | null> {
  const backups = await listBackups(location);
  // Each other backup has the topic only if the next one has it too.
  const candidates = backups.filter(({ clusterId }, at) => {
    const next = backups[at + 1];
    return next?.droppedTopics.includes(name) || (!onlyDropped && next?.clusterId !== clusterId);
  });
  for (const { timeMs } of candidates.reverse()) {
    const backup = await openBackup(location, { atMs: timeMs });
    if ((await findBackedUpTopic(backup, name)) !== null) return timeMs;
  }
  return null;
}
