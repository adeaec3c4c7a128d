/** The file that says which extracts count. A missing extract could bring replaced entries back. */
import { join } from 'node:path/posix';
import { unlinkIfThere } from '../files/file-operations.ts';
import type { FileSystem } from '../files/ports.ts';
import { readSmallFile, writeSmallFile } from '../files/small-file.ts';
import { EXTRACT_SUFFIX, type ExtractName, extractFileName } from './extract-file.ts';

const LIST_FILE = 'extracts';

interface ExtractList {
  /** The oldest comes first. */
  readonly extracts: readonly ExtractName[];
  /** They need the journal files from this one on. */
  readonly firstFile: number;
}

/** Replaces the list in one durable step, and then removes all extracts that it does not name. */
export async function writeExtractList(
  files: FileSystem,
  directory: string,
  list: ExtractList,
): Promise<void> {
  const extracts = list.extracts.map(({ file, shard }) => ({ file, shard }));
  await writeSmallFile(files, join(directory, LIST_FILE), JSON.stringify({ ...list, extracts }));
  const listed = new Set(extracts.map(extractFileName));
  for (const name of await files.list(directory)) {
    if (name.endsWith(EXTRACT_SUFFIX) && !listed.has(name)) await unlinkIfThere(files, join(directory, name));
  }
}

/**
 * The extracts to replay before `firstFile`, the oldest journal file among the directory's `names`.
 * An extract counts only when its journal file is gone. Returns a text if a file is missing, and
 * null if the directory has neither a list nor an extract.
 */
export async function readExtractList(
  files: FileSystem,
  directory: string,
  names: readonly string[],
  firstFile: number,
): Promise<readonly ExtractName[] | string | null> {
  const found = names.filter((name) => name.endsWith(EXTRACT_SUFFIX));
  if (found.length === 0 && !names.includes(LIST_FILE)) return null;
  const read = await readSmallFile(files, join(directory, LIST_FILE));
  if (read.type !== 'found') {
    const isNeeded = found.some((name) => Number.parseInt(name, 10) < firstFile);
    return isNeeded ? `the file "${LIST_FILE}" is ${read.type}` : [];
  }
  const list = JSON.parse(read.text) as ExtractList;
  const extracts = list.extracts.filter(({ file }) => file < firstFile);
  if (extracts.length > 0 && firstFile > list.firstFile) return `file ${list.firstFile} is missing`;
  const missing = extracts.map(extractFileName).find((name) => !found.includes(name));
  return missing === undefined ? extracts : `${missing} is missing`;
}
