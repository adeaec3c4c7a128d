/**
 * Finds the offset of a sequence in a stay. A group's record has only its last offset, so the
 * search goes backwards from there, and doubles its distance with each probe. Once it has passed
 * the sequence, it halves the range that is left. Its cost depends on the age of the message, and
 * not on the history before it.
 */
import { RefusalError } from '@seriatim/protocol';
import type { Entry } from '@seriatim/raft';
import type { SequenceSearch } from '../../contracts/partition.ts';
import { keyOfGroup } from '../state/group-key.ts';
import type { StayView } from '../state/stay-view.ts';
import { type LogReader, ONE_ENTRY } from './log-reader.ts';
import { RunCursor } from './run-cursor.ts';

/** The most probes for one answer. */
const PROBES_MAX = 16;
const PROBE_OFFSETS_MIN = 16;

type Progress = { -readonly [Field in keyof SequenceSearch]: SequenceSearch[Field] };

/** Implements Partition.search. It pauses after `lookBytesMax` bytes of entries. */
export async function searchSequence(
  log: LogReader,
  stay: StayView,
  asked: SequenceSearch,
  lookBytesMax: number,
): Promise<SequenceSearch | null> {
  const { state } = log;
  const key = keyOfGroup(stay.group);
  const end = stay.lastOffset + 1;
  const firstReadable = (): number => Math.max(state.lowWatermark, state.deleted.endOf(key));
  const sequence = Math.max(asked.sequence, (stay.earlier.at(-1)?.lastSequence ?? 0) + 1);
  if (sequence > stay.lastSequence || end <= firstReadable())
    return { ...asked, outcome: 'none', low: state.nextOffset, high: end };
  const low = Math.max(asked.low, firstReadable());
  const search: Progress = { ...asked, sequence, low, high: Math.min(asked.high, end) };
  for (let probes = 0, looked = 0; search.low < search.high; probes++) {
    if (probes === PROBES_MAX || looked >= lookBytesMax) return search;
    if (search.probeNext < search.low || search.probeNext >= search.high) {
      search.probeFrom = nextProbe(search, firstReadable(), end);
      search.probeNext = search.probeFrom;
    }
    const found = await log.read(search.probeNext, ONE_ENTRY, key, search.high).catch(nullIfRefused);
    if (found === null) return null;
    // Below the low watermark, the key may be that of another group.
    search.low = Math.max(search.low, firstReadable());
    const [entry] = found.entries;
    looked += entry?.data.length ?? 0;
    search.probeNext = entry === undefined ? found.nextOffset : narrow(search, stay, entry);
    if (search.probeNext >= search.high) search.high = Math.min(search.high, search.probeFrom);
    // The segments have done all the work that one answer allows.
    else if (entry === undefined) return search;
  }
  return { ...search, outcome: 'found' };
}

function nextProbe({ low, high }: SequenceSearch, first: number, end: number): number {
  const width = high === end ? 1 : Math.max(PROBE_OFFSETS_MIN, end - high);
  return Math.max(high - width, low === first ? low : Math.floor((low + high) / 2));
}

/** Narrows the search by the first entry that a probe has found. Returns the new `probeNext`. */
function narrow(search: Progress, { group, routeEpoch }: StayView, entry: Entry): number {
  const key = keyOfGroup(group);
  const run = new RunCursor();
  let hasEarlier = false;
  for (run.open(entry); run.next(); ) {
    if (run.key !== key || run.offset + run.count <= search.low) continue;
    // Sequences begin again with a route epoch.
    const ahead = run.routeEpoch > routeEpoch ? -1 : search.sequence - run.sequence;
    if (run.routeEpoch < routeEpoch || ahead >= run.count) {
      hasEarlier = true;
      continue;
    }
    if (ahead >= 0 || hasEarlier) search.low = Math.max(search.low, run.offset + Math.max(ahead, 0));
    search.high = Math.min(search.probeFrom, run.entryStart);
    return run.entryEnd;
  }
  if (!hasEarlier) return run.entryEnd;
  search.low = run.entryEnd;
  return 0;
}

/** Damage that a probe meets may lie outside of what the reader needs. */
function nullIfRefused(error: unknown): null {
  if (error instanceof RefusalError) return null;
  throw error;
}
