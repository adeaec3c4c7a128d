/**
 * A group remembers the last run of each of its writers. So a retry of exactly this run gets the
 * original receipt. A writer has a row of {@link WRITER_STRIDE} numbers. The first writer's row is
 * in the group's record, the others are in a WriterTable.
 */

/** Most writers that a group remembers, the inline one included. */
export const GROUP_WRITERS_MAX = 64;
/** Most named writers that it remembers beside those, see WriterFences.keepsNamed. */
export const GROUP_NAMED_WRITERS_MAX = 256;

/** Place of the producer's id in a row; 0: the row is free. The next constants are places too. */
export const WRITER_PRODUCER = 0;
/** The producer's epoch. Runs with a lower epoch are refused. */
export const WRITER_EPOCH = 1;
/** Producer's sequence of the first message of its last run. */
export const WRITER_SEQUENCE = 2;
/** Messages of the run. */
export const WRITER_COUNT = 3;
/** CRC-32 of the run's bytes. */
export const WRITER_CHECKSUM = 4;
/** Receipt of the last run: offset of its first message. */
export const WRITER_FIRST_OFFSET = 5;
/** Receipt of the last run: sequence of its first message in the group. */
export const WRITER_FIRST_SEQUENCE = 6;
/** Receipt of the last run: its time stamp. */
export const WRITER_TIMESTAMP = 7;
/**
 * Log index of the last run. The writer with the smallest index is displaced first. If two are
 * equal, the smaller offset decides.
 */
export const WRITER_INDEX = 8;
/** Numbers in a row. */
export const WRITER_STRIDE = 9;
