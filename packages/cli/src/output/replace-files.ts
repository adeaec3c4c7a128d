import { randomBytes } from 'node:crypto';
import { existsSync, linkSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The content and the permissions of a file. */
export interface NewFile {
  readonly text: string;
  readonly mode: number;
}

/**
 * Writes files by their names. A reader never sees half a file. If this throws, all files are as
 * they were. Only a crash between the renames at the end leaves some old and some new.
 */
export function replaceFiles(folder: string, files: ReadonlyMap<string, NewFile>): void {
  const run = randomBytes(4).toString('hex');
  const plans = [...files].map(([name, file]) => ({
    ...file,
    path: join(folder, name),
    draft: join(folder, `.${name}.${run}.new`),
    former: join(folder, `.${name}.${run}.old`),
  }));
  const cleanUp = (): void => {
    for (const path of plans.flatMap(({ draft, former }) => [draft, former])) rmSync(path, { force: true });
  };
  let replaced = 0;
  try {
    for (const { draft, text, mode } of plans) writeFileSync(draft, text, { mode, flag: 'wx', flush: true });
    for (const { path, draft, former } of plans) {
      if (existsSync(path)) keep(path, former);
      renameSync(draft, path);
      replaced++;
    }
  } catch (error) {
    for (const [at, { path, former }] of plans.entries()) {
      if (existsSync(former)) renameSync(former, path);
      else if (at < replaced) rmSync(path);
    }
    cleanUp();
    throw new Error(`can't write into ${folder}, so no file was changed: ${(error as Error).message}`);
  }
  cleanUp();
}

function keep(path: string, former: string): void {
  if (statSync(path).isDirectory()) throw new Error(`${path} is a directory`);
  try {
    linkSync(path, former);
  } catch {
    // The file system has no links, or the file has another owner. It is then missing for a moment.
    renameSync(path, former);
  }
}
