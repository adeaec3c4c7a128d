/** Releases up to 22d8508 misread some paths, and stored data there. Such a node keeps its data. */
import { existsSync, readdirSync } from 'node:fs';

/**
 * True if a path that begins with `~` names something in the working directory. Those releases did
 * not expand `~`. With the expanded path, their node would start empty, or with a new secret.
 */
export function isUsedLiterally(path: string): boolean {
  try {
    return readdirSync(path).length > 0;
  } catch {
    // A file, or a directory that the node can't list, counts as used.
    return existsSync(path);
  }
}

/**
 * Reads a configuration as those releases did, with U+FFFD for each byte that is not UTF-8. Every
 * value with that character must be a path that exists. Otherwise the result is null.
 */
export function readMisread(bytes: Buffer): string | null {
  const text = bytes.toString('utf8');
  try {
    let allExist = true;
    JSON.parse(text, (_key, value: unknown) => {
      if (typeof value === 'string' && value.includes('\ufffd')) allExist &&= existsSync(value);
      return value;
    });
    return allExist ? text : null;
  } catch {
    return null;
  }
}
