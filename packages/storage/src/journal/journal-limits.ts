import { JOURNAL_FILE_BYTES_MIN, type StorageConfig } from '../runtime/config.ts';

/** A file is never smaller than the configured size divided by this number. */
const SMALLEST_FILE_PART = 32;
/** Two files are allocated at a time, and together they take at most a quarter of the space. */
const FILES_IN_SPACE = 8;

/**
 * The size of a journal file, and of all files together. Both get smaller as the free space falls
 * towards `freeBytesRefuse`. Otherwise the journal alone could keep a small disk full, whatever
 * retention removes.
 */
export function journalLimits(
  { freeBytesRefuse, journalBytesMax, journalFileBytes }: StorageConfig,
  freeBytes: number,
): { readonly fileBytes: number; readonly totalBytes: number } {
  const space = freeBytes - freeBytesRefuse;
  const smallest = Math.max(JOURNAL_FILE_BYTES_MIN, journalFileBytes / SMALLEST_FILE_PART);
  let fileBytes = journalFileBytes;
  while (fileBytes >= 2 * smallest && fileBytes * FILES_IN_SPACE > space)
    fileBytes = Math.floor(fileBytes / 2);
  return { fileBytes, totalBytes: Math.min(journalBytesMax, Math.max(journalFileBytes / 2, space)) };
}
