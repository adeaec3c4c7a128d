import { chmod, stat } from 'node:fs/promises';
import { join } from 'node:path';

/** What holds users' data. The data directory itself may be a volume or a shared folder. */
const PRIVATE_NAMES = ['journal', 'segments', 'images', 'group-index', 'set-aside', 'restoring'];
const RIGHTS_OF_OTHERS = 0o007;
const OTHERS_ENTER = 0o001;

const modeOf = async (path: string): Promise<number> => (await stat(path).catch(() => undefined))?.mode ?? 0;

/**
 * Takes all rights on a node's data from the other users of the machine. The group keeps its
 * rights, which Kubernetes needs for `fsGroup`. Rejects if the node's user may not change them.
 */
export async function makeDataPrivate(directory: string): Promise<void> {
  // Others reach nothing below a directory that they may not enter.
  if (((await modeOf(directory)) & OTHERS_ENTER) === 0) return;
  for (const name of PRIVATE_NAMES) {
    const path = join(directory, name);
    const mode = await modeOf(path);
    if ((mode & RIGHTS_OF_OTHERS) === 0) continue;
    await chmod(path, mode & ~RIGHTS_OF_OTHERS).catch((cause: Error) => {
      const advice = `as the directory's owner, run: chmod o-rwx ${directory}`;
      throw new Error(`other users can read ${path}, and this user can't change that; ${advice}`, { cause });
    });
  }
}
