/** Limits and times of a node's storage. All bytes and milliseconds are whole numbers. */
export interface StorageConfig {
  /**
   * Size of a journal file. A file is larger only if a single flush is. On a disk that is nearly
   * full, files are smaller.
   */
  readonly journalFileBytes: number;
  /**
   * Limit for all journal files together. Above it, shards that need the oldest file write an
   * image, or copy their entries to the newest file.
   */
  readonly journalBytesMax: number;
  /**
   * Memory for the entries that a start finds above the images. If they need more, the committed
   * ones stay in the journal until their shard applies them.
   */
  readonly replayBytesMax: number;
  /** A shard needs a new image after this many bytes of entries, or later if its image is large. */
  readonly checkpointBytes: number;
  /**
   * Pause after a flush before the journal writes an empty frame. That frame proves that the flush
   * was complete.
   */
  readonly quietMilliseconds: number;
  /** A segment is closed when it is this large. */
  readonly segmentBytes: number;
  /** Entries are written to a segment once this many bytes wait. */
  readonly segmentPieceBytes: number;
  /** Entries are written to a segment after this time, unless their shard is still nearly empty. */
  readonly segmentDelayMilliseconds: number;
  /** Bytes of all shards that wait for a write to a segment. Above it, the journal waits too. */
  readonly segmentBacklogBytesMax: number;
  /** Bytes of a segment between two of its seek points. */
  readonly segmentIndexStrideBytes: number;
  /**
   * Limit for rebuilding a shard whose image is damaged: most bytes of entries that are read from
   * segments into memory. Above it, another replica sends its state. A shard's only replica replays
   * its log piece by piece instead.
   */
  readonly rebuildBytesMax: number;
  /** Below this much free space the status is `refuse`. */
  readonly freeBytesRefuse: number;
  /** Below this much free space the status is `stop`. */
  readonly freeBytesStop: number;
  /** Time between two checks of the free space. */
  readonly freeCheckMilliseconds: number;
  /** Free space is also checked after this many written bytes. */
  readonly freeCheckBytes: number;
  /** Time in which all closed segments and images are read once to find damage. */
  readonly scrubIntervalMilliseconds: number;
  /** Highest speed of these reads. */
  readonly scrubBytesPerSecondMax: number;
}

const KIB = 1_024;
const MIB = 1_024 * KIB;
/** Space for the head, one frame, and the empty frame that proves it. */
export const JOURNAL_FILE_BYTES_MIN: number = 4 * KIB;

/** The default configuration of a node. */
export const defaultStorageConfig: StorageConfig = Object.freeze({
  journalFileBytes: 64 * MIB,
  journalBytesMax: 512 * MIB,
  replayBytesMax: 16 * MIB,
  checkpointBytes: 32 * MIB,
  quietMilliseconds: 20,
  segmentBytes: 64 * MIB,
  segmentPieceBytes: 256 * KIB,
  segmentDelayMilliseconds: 1_000,
  segmentBacklogBytesMax: 128 * MIB,
  segmentIndexStrideBytes: 32 * KIB,
  rebuildBytesMax: 256 * MIB,
  freeBytesRefuse: 1_024 * MIB,
  freeBytesStop: 256 * MIB,
  freeCheckMilliseconds: 2_000,
  freeCheckBytes: 64 * MIB,
  scrubIntervalMilliseconds: 7 * 24 * 60 * 60 * 1_000,
  scrubBytesPerSecondMax: 8 * MIB,
});

/**
 * The whole configuration, checked and frozen. Throws a RangeError that names the setting, its
 * value and what it must be.
 */
export function storageConfig(change: Partial<StorageConfig> = {}): StorageConfig {
  const config = { ...defaultStorageConfig, ...change };
  for (const [name, value] of Object.entries(config)) {
    if (!Number.isSafeInteger(value) || value < 0) {
      throw new RangeError(`storage: ${name} is ${value}, it must be a whole number and not negative`);
    }
  }
  const atLeast = (name: keyof StorageConfig, least: number): void => {
    if (config[name] < least)
      throw new RangeError(`storage: ${name} is ${config[name]}, it must be at least ${least}`);
  };
  atLeast('journalFileBytes', JOURNAL_FILE_BYTES_MIN);
  atLeast('journalBytesMax', 3 * config.journalFileBytes);
  atLeast('segmentPieceBytes', 1);
  atLeast('segmentBytes', 1);
  atLeast('scrubIntervalMilliseconds', 1);
  atLeast('scrubBytesPerSecondMax', 1);
  atLeast('freeBytesRefuse', config.freeBytesStop);
  return Object.freeze(config);
}
