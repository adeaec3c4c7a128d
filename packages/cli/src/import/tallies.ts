/**
 * With `--resume`, each message has a header, its *tally*: `LINES:CHECKSUM:NAME`. It says how many
 * lines of its group the import has sent up to this one, and gives the CRC-32 of all these lines.
 * So the last tally of a group shows whether a file still begins with the lines that are stored.
 */
import type { Cluster, StoredMessage } from '@seriatim/client';
import type { Line } from './checked-batches.ts';

const HEADER = 'seriatim-import';
/** Messages of each partition in the first range that a search reads. Each next range is larger. */
const FIRST_RANGE_MESSAGES = 8_192;
const RANGE_GROWTH = 4;

/** The tally of a stored message. */
export interface Tally {
  readonly group: string;
  readonly lines: number;
  readonly checksum: number;
}

/** The headers of a message of the import `name`. */
export function tallyHeaders(name: string, lines: number, checksum: number): Line['headers'] {
  return [{ name: HEADER, value: `${lines}:${checksum.toString(16)}:${name}` }];
}

/** The longest headers that a message of the import `name` can get. No name, no headers. */
export function longestTally(name: string | undefined): Line['headers'] {
  return name === undefined ? undefined : tallyHeaders(name, Number.MAX_SAFE_INTEGER, 0xffff_ffff);
}

/**
 * Reads the topic range by range, from its end towards its beginning, and calls `found` with each
 * tally of the import `name`. It pauses after each range, so that the caller can leave the older
 * messages of a large topic unread.
 */
export async function* searchTallies(
  cluster: Cluster,
  { topic, name, timeout }: { readonly topic: string; readonly name: string; readonly timeout: number },
  found: (tally: Tally) => void,
  firstRangeMessages: number = FIRST_RANGE_MESSAGES,
): AsyncGenerator<void, void, void> {
  const call = { timeout };
  const reader = cluster.reader();
  const { partitions } = await cluster.admin.topics.get(topic, call);
  // The first range has no end, because the description can be a little old.
  let unread = partitions.map((one) => ({ ...one, end: Number.POSITIVE_INFINITY }));
  for (let length = firstRangeMessages; unread.length > 0; length *= RANGE_GROWTH) {
    for (const range of unread) {
      const { partition, lowWatermark, highWatermark, end } = range;
      const start = Math.min(end, highWatermark) - length;
      const from = start > lowWatermark ? start : 'earliest';
      for await (const batch of reader.readBatches({ topic, partition, from, untilEnd: true, ...call })) {
        for (const message of batch) {
          const tally = tallyOf(message, name);
          if (tally !== null) found(tally);
        }
        if ((batch.at(-1)?.offset ?? -1) + 1 >= end) break;
      }
      range.end = start;
    }
    unread = unread.filter(({ end, lowWatermark }) => end > lowWatermark);
    yield;
  }
}

function tallyOf({ group, headers }: StoredMessage, name: string): Tally | null {
  const text = headers.find((header) => header.name === HEADER)?.value.toString() ?? '';
  const [, lines, checksum = '', owner] = /^(\d+):([\da-f]+):(.*)$/s.exec(text) ?? [];
  return owner === name ? { group, lines: Number(lines), checksum: Number.parseInt(checksum, 16) } : null;
}
