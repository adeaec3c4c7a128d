/** Finds where the messages of a search lie in the log. */
import { STEP_LIST_MESSAGES_MAX, type StepPageQuestion } from '../../../contracts/step-list.ts';
import { type LogReader, ONE_ENTRY } from '../../read/log-reader.ts';
import { cutBefore, RunCursor } from '../../read/run-cursor.ts';
import { type GroupKey, keyOfGroup } from '../../state/group-key.ts';
import type { StayView } from '../../state/stay-view.ts';

const READ_BYTES = 64 * 1024;
const WATCHED_MAX = STEP_LIST_MESSAGES_MAX + 2;

export interface WatchedMessage {
  readonly sequence: number;
  readonly offset: number;
  /** Of its entry. */
  readonly index: number;
}

/**
 * The stored messages that were asked for, and one more on each side. The one before shows where
 * the first commit begins. A timer that comes ahead of the one after belongs to the last message.
 * Rejects like LogReader.read.
 */
export async function watchedMessages(
  log: LogReader,
  { group, lastOffset, routeEpoch }: Pick<StayView, 'group' | 'lastOffset' | 'routeEpoch'>,
  { first, from, last }: StepPageQuestion,
): Promise<readonly WatchedMessage[]> {
  const key = keyOfGroup(group);
  const messages: WatchedMessage[] = [];
  const run = new RunCursor();
  const start = from?.offset ?? (await offsetOf(log, key, first - 1, lastOffset + 1));
  for (let next = Math.max(start, firstReadable(log, key)); next <= lastOffset; ) {
    const { entries, nextOffset } = await log.read(next, READ_BYTES, key);
    for (const entry of entries) {
      for (run.open(entry); run.next(); ) {
        if (run.key !== key || run.routeEpoch !== routeEpoch) continue;
        cutBefore(run, next);
        for (let at = 0; at < run.count; at++) {
          if (run.sequence + at > last + 1 || messages.length === WATCHED_MAX) return messages;
          messages.push({ sequence: run.sequence + at, offset: run.offset + at, index: entry.index });
        }
      }
    }
    next = nextOffset;
  }
  return messages;
}

/** The key's messages below this offset are deleted, or retention has removed them. */
export const firstReadable = ({ state }: LogReader, key: GroupKey): number =>
  Math.max(state.lowWatermark, state.deleted.endOf(key));

/** The log index of the last record that is older than `time`, or else the first index. */
export async function indexBefore(log: LogReader, time: number): Promise<number> {
  const offset = (await log.offsetAtTime(time)) - 1;
  const found = offset < log.state.lowWatermark ? null : await log.read(offset, ONE_ENTRY);
  return found?.entries[0]?.index ?? Math.max(1, log.state.firstIndex);
}

/** A binary search for an offset from which the group's next message has at least `sequence`. */
async function offsetOf(log: LogReader, key: GroupKey, sequence: number, end: number): Promise<number> {
  let low = firstReadable(log, key);
  // Most groups are short, so the first look is at the first message.
  for (let high = end, middle = low; low < high; middle = Math.floor((low + high) / 2)) {
    const head = await log.head(key, middle);
    if (head?.sequence === sequence) return head.offset;
    if (head === null || head.sequence > sequence) high = middle;
    else low = head.offset + 1;
  }
  return low;
}
