/** Says what to do when a reader finds a file of its backup missing or damaged. */
import { BackupDamage, type BackupDirectory } from './backup-directory.ts';
import { type Catalog, type CatalogEntry, readCatalog } from './catalog.ts';

/** A backup, and the catalog in which a reader found it. */
export interface ChosenBackup {
  readonly directory: BackupDirectory;
  readonly catalog: Catalog;
  readonly entry: CatalogEntry;
}

const timeOf = ({ timeMs }: CatalogEntry): string => new Date(timeMs).toISOString();

/** Readers hold no lock, so a run may also have taken sound files away. */
export async function adviceOnDamage({ directory, catalog, entry }: ChosenBackup): Promise<string> {
  // A failure of this read must not hide the damage.
  const now = await readCatalog(directory).catch(() => catalog);
  const { entries, single } = now.entries.length > 0 ? now : catalog;
  const at = entries.findIndex(({ run }) => run === entry.run);
  const backup = `the backup as of ${timeOf(entry)}`;
  if (at < 0)
    return `\`backup create\` removed ${backup} while this command read it. Try again with one that \`backup list\` shows, and restore all nodes from the same one. To have more time, pause the schedule or give it a longer --keep`;
  if (catalog.single?.entry === entry && single === null)
    return `\`backup create\` moved ${backup} into a history while this command read it; try again with --at ${timeOf(entry)}`;
  const before = entries[at - 1];
  const earlier = before === undefined ? '' : `Use --at ${timeOf(before)} for the backup before it. `;
  if (at < entries.length - 1) return `${earlier}\`backup list\` shows the later backups`;
  return `${earlier}Run \`backup create --repair\` to add a sound backup`;
}

/** For `catch`: adds the advice to a {@link BackupDamage}, and passes other errors on. */
export function explainDamage(backup: ChosenBackup): (cause: unknown) => Promise<never> {
  return async (cause) => {
    if (!(cause instanceof BackupDamage)) throw cause;
    throw new BackupDamage(`${cause.message}. ${await adviceOnDamage(backup)}`, { cause });
  };
}
