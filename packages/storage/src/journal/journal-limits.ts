import { JOURNAL_FILE_BYTES_MIN, type StorageConfig } from '../runtime/config.ts';

/** A file is never smaller than the configured size divided by this number. */
const SMALLEST_FILE_PART = 32;
/** Two files are allocated at a time, and together they take at most a quarter of the space. */
const FILES_IN_SPACE = 8;
/**
 * A busy journal exceeds its limit by about this many files while the shards write their images.
 * Spare files may fill the same space, or the journal would create these files again and again.
 */
const FILES_ABOVE_LIMIT = 2;

/** How much of the disk the journal may take. */
export interface JournalLimits {
  /** Size of new files. A larger file is used only up to this size. */
  readonly fileBytes: number;
  /** Limit for the files in use. */
  readonly totalBytes: number;
  /** Limit for the files in use and the spare files together. With 0, no spare file is kept. */
  readonly withSparesBytes: number;
}

/**
 * The limits get smaller as the free space falls towards `freeBytesRefuse`, and the spare files go
 * first. Otherwise the journal alone could keep a small disk full, whatever retention removes.
 */
export function journalLimits(
  { freeBytesRefuse, journalBytesMax, journalFileBytes }: StorageConfig,
  freeBytes: number,
): JournalLimits {
  const space = freeBytes - freeBytesRefuse;
  const smallest = Math.max(JOURNAL_FILE_BYTES_MIN, journalFileBytes / SMALLEST_FILE_PART);
  let fileBytes = journalFileBytes;
  while (fileBytes >= 2 * smallest && fileBytes * FILES_IN_SPACE > space)
    fileBytes = Math.floor(fileBytes / 2);
  const totalBytes = Math.min(journalBytesMax, Math.max(journalFileBytes / 2, space));
  const hasRoom = fileBytes === journalFileBytes && totalBytes === journalBytesMax;
  return { fileBytes, totalBytes, withSparesBytes: hasRoom ? totalBytes + FILES_ABOVE_LIMIT * fileBytes : 0 };
}
