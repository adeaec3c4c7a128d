/** Loads one page of a group's history: its messages, and what their steps did. */
import type { StepRecord } from '@seriatim/protocol';
import { type CallError, call, type Json, stream } from './api.ts';
import { messagesOf, PAGE_MESSAGES, type StoredMessage } from './messages.ts';

/** Each call reads a bounded part of the log. After so many, the user must ask for more. */
export const SEARCH_CALLS_MAX = 8;
/** Numbers of FetchFrom. */
const [FROM_AFTER_SEQUENCE, FROM_LAST_MESSAGES] = [4, 5];

export interface Place {
  readonly topic: string;
  readonly name: string;
  readonly group: string;
}

/** The sequence with which a page begins. */
export type PageStart = number | 'newest';

export interface MessagePage {
  readonly messages: readonly StoredMessage[];
  /** True if the group still has a message before these. */
  readonly hasOlder: boolean;
}

/** How far the search for the steps of a page has come. */
export interface Search {
  readonly records: readonly Json<StepRecord>[];
  /** Null: the search is complete. */
  readonly cursor: string | null;
  /** The steps of the messages up to this sequence are known. */
  readonly searchedTo: number;
  readonly calls: number;
  readonly error?: CallError;
}

export const NEW_SEARCH: Search = { records: [], cursor: '', searchedTo: 0, calls: 0 };

/** It also reads the message before the page, to learn whether there is one. */
export async function readMessages(
  { topic, group }: Place,
  start: PageStart,
  signal: AbortSignal,
): Promise<MessagePage> {
  const from =
    start === 'newest'
      ? { from: FROM_LAST_MESSAGES, lastMessages: PAGE_MESSAGES + 1 }
      : { from: FROM_AFTER_SEQUENCE, afterSequence: Math.max(0, start - 2) };
  const request = { topic, group, followGroup: true, untilEnd: true, responseBytes: 4_096, ...from };
  const read: StoredMessage[] = [];
  for await (const response of stream('Fetch', request, signal)) {
    read.push(...messagesOf(response));
    if (read.length > PAGE_MESSAGES) break;
  }
  const hasOlder = start === 'newest' ? read.length > PAGE_MESSAGES : (read[0]?.sequence ?? start) < start;
  const messages = read.slice(Number(hasOlder)).slice(0, PAGE_MESSAGES);
  return { messages, hasOlder };
}

/** Continues a search until it has made `callsMax` calls. An error ends it with what it has. */
export async function searchSteps(
  place: Place,
  { messages }: MessagePage,
  from: Search,
  callsMax: number,
  signal: AbortSignal,
): Promise<Search> {
  const [firstSequence, lastSequence] = [messages[0]?.sequence, messages.at(-1)?.sequence];
  if (firstSequence === undefined || lastSequence === undefined) return { ...NEW_SEARCH, cursor: null };
  let { records, cursor, searchedTo, calls } = from;
  try {
    for (; cursor !== null && calls < callsMax; calls++) {
      const page = await call('ListSteps', { ...place, firstSequence, lastSequence, cursor }, signal);
      records = [...records, ...page.records];
      cursor = page.nextCursor || null;
      searchedTo = Math.max(searchedTo, page.searchedSequence);
    }
    return { records, cursor, searchedTo, calls };
  } catch (error) {
    return { records, cursor, searchedTo, calls, error: error as CallError };
  }
}
