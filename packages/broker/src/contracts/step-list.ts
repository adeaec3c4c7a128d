/** What the API and partitions share for ListSteps. */
import type { Excerpt, RecordedEmit, StepRecord } from '@seriatim/protocol';
import type { TopicId } from './cluster.ts';

/** Most messages that one search is about. */
export const STEP_LIST_MESSAGES_MAX = 100;
/** Bytes of a value that a record shows. */
const EXCERPT_BYTES_MAX = 2_048;

/** In place of a number that a search has not learned yet. */
export const NOT_KNOWN = -1;

/** What a search knows of a group at one index of the log. The client keeps it in its cursor. */
export interface SearchPlace {
  /** The next entry to read. */
  readonly index: number;
  /** The offset of the first message that the search watches. */
  readonly offset: number;
  /** The group's position and the flags of its row, or {@link NOT_KNOWN}. */
  readonly settled: number;
  readonly flags: number;
  /** The subscription's generation, and the time of the log. 0: no entry has shown it yet. */
  readonly generation: number;
  readonly time: number;
}

export interface StepPageQuestion {
  readonly subscription: number;
  readonly group: string;
  /** Names the group's stay. */
  readonly routeEpoch: number;
  /** The sequences of the first and the last message. */
  readonly first: number;
  readonly last: number;
  /** Null: the search of this stay begins. */
  readonly from: SearchPlace | null;
}

export interface FoundEmit extends Pick<RecordedEmit, 'group'> {
  readonly topic: TopicId;
  readonly value: Excerpt;
}

export type FoundRecord = Omit<StepRecord, 'emits'> & { readonly emits: readonly FoundEmit[] };

export interface StepPage {
  readonly found: readonly FoundRecord[];
  /** Null: the search of this stay is complete. */
  readonly next: SearchPlace | null;
}

/** It copies the bytes, because a view would keep a whole read in memory. */
export const excerptOf = (value: Uint8Array): Excerpt => ({
  beginning: new Uint8Array(value.subarray(0, EXCERPT_BYTES_MAX)),
  size: value.length,
});
