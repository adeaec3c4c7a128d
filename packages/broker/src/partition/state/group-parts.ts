/** All that a partition keeps for a group, and what becomes of each part when the group leaves. */
import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import { type GroupNumber, groupOfKey } from './group-key.ts';
import { beginningOf, readMovedIds, writeMovedIds } from './ids/moved-ids.ts';
import {
  IDS_SECTION,
  type ImageSection,
  RECORDS_SECTION,
  STEPS_SECTION,
  type StateTables,
  SUBSCRIPTIONS_SECTION,
  TIMERS_SECTION,
} from './image-sections.ts';
import { readTimers, writeTimers } from './timers/timer-list.ts';
import { PHASE_ARRIVED, PHASE_LEFT } from './timers/timer-table.ts';

/**
 * How a group leaves memory. `forget` is an end that earlier releases wrote. `lastingSleep` is
 * sleep with a record that has the parts of lasting-parts.ts too.
 */
export type Leaving = 'end' | 'forget' | 'sleep' | 'lastingSleep';

/** Why a group must stay in memory. Each reason is a constant, so an answer allocates nothing. */
export interface KeepReason {
  /** The API shows it, so it must not change. */
  readonly name: string;
  /** For people, as in an explanation or a refusal. */
  readonly sentence: string;
}

/** What only the leader of the old partition knows about a group that moves. */
interface Departure {
  readonly partition: number;
  readonly isNeeded: boolean;
  /** True if its ids follow in pieces. */
  readonly hasPieces: boolean;
}

/** One part of a group. */
export interface GroupPart {
  readonly name: string;
  /** The section of an image that has the part. Parts of one table share their section. */
  readonly image: ImageSection;
  /** Null: the part never keeps its group in memory. */
  readonly keeps: {
    readonly reason: KeepReason;
    /** Prepares a test for many groups. The test must allocate nothing. */
    test(state: StateTables, leaving: Leaving): (group: GroupNumber) => boolean;
  } | null;
  /** Null: the part remains in the old partition. */
  readonly move: {
    /** A moving record ends after the last part that the group has. */
    has(state: StateTables, group: GroupNumber): boolean;
    /** Changes the part in the old partition when the group is sealed. */
    seal?(state: StateTables, group: GroupNumber): void;
    write(state: StateTables, group: GroupNumber, record: ByteWriter, departure: Departure): void;
    /** The reader is at its end if the record has ended before this part. */
    read(state: StateTables, group: GroupNumber, record: ByteReader, routeEpoch: number): void;
  } | null;
  /** Null: the details of a sleep record don't have the part. Its lasting parts may have it. */
  readonly sleep: {
    write(state: StateTables, group: GroupNumber, details: ByteWriter): void;
    read(state: StateTables, group: GroupNumber, details: ByteReader): void;
  } | null;
  /** Frees the part of groups that end or sleep. Null: those have none, or another row frees it. */
  readonly drop: ((state: StateTables, groups: readonly GroupNumber[]) => void) | null;
}

/** The order of the rows is the order of the bytes in a move and in a sleep record. */
export const GROUP_PARTS: readonly GroupPart[] = [
  {
    // The writers share a record with the group's last sequence and its earlier stays.
    name: 'writers',
    image: RECORDS_SECTION,
    keeps: null,
    move: {
      has: (_state, group) => group >= 0,
      write({ records }, group, record, { partition, isNeeded }) {
        if (group >= 0) records.write(group, partition, record, isNeeded);
      },
      read: ({ records }, group, record, routeEpoch) => records.read(group, routeEpoch, record),
    },
    sleep: {
      write: ({ records }, group, details) => records.writeWriters(group, details),
      read: ({ records }, group, details) => records.readWriters(group, details),
    },
    drop({ records }, groups) {
      for (const group of groups) records.remove(group);
    },
  },
  {
    name: 'progress',
    image: SUBSCRIPTIONS_SECTION,
    keeps: {
      reason: { name: 'progress', sentence: 'A subscription or an operator has work left with the group.' },
      test: ({ subscriptions }) => subscriptions.needed(false),
    },
    move: null,
    sleep: null,
    drop({ names, subscriptions }, groups) {
      subscriptions.forget(groups, (key) => Buffer.from(names.view(groupOfKey(key))).toString('utf8'));
    },
  },
  {
    // The counts are in the subscriptions' rows, so they are dropped with the progress.
    name: 'deadLetters',
    image: SUBSCRIPTIONS_SECTION,
    keeps: {
      reason: {
        name: 'past',
        sentence: 'The group had a failure or an action.',
      },
      test: ({ subscriptions }, leaving) => (leaving === 'forget' ? subscriptions.needed(true) : () => false),
    },
    move: null,
    sleep: {
      write: ({ subscriptions }, group, details) => subscriptions.writeLetters(group, details),
      read: ({ subscriptions }, group, details) => subscriptions.readLetters(group, details),
    },
    drop: null,
  },
  {
    name: 'timers',
    image: TIMERS_SECTION,
    keeps: {
      reason: { name: 'timers', sentence: 'The group has a timer.' },
      test: ({ timers }, leaving) =>
        leaving === 'lastingSleep'
          ? (group) => timers.phaseOf(group) === PHASE_LEFT
          : (group) => timers.has(group),
    },
    move: {
      has: ({ timers }, group) => timers.has(group),
      seal: ({ timers }, group) => timers.set(group, timers.of(group), PHASE_LEFT),
      write: ({ timers }, group, record) => writeTimers(record, timers.of(group)),
      read: ({ timers }, group, record) =>
        timers.set(group, record.done ? [] : readTimers(record), PHASE_ARRIVED),
    },
    sleep: null,
    drop({ timers }, groups) {
      for (const group of groups) timers.take(group);
    },
  },
  {
    // The new partition reads a state from the group's earlier stay.
    name: 'state',
    image: STEPS_SECTION,
    keeps: {
      reason: { name: 'state', sentence: 'A subscription keeps a state for the group.' },
      test: (state, leaving) => (group) => leaving !== 'lastingSleep' && state.steps.hasState(group),
    },
    move: null,
    sleep: null,
    drop: ({ steps }, groups) => steps.forgetStates(groups),
  },
  {
    name: 'marks',
    image: STEPS_SECTION,
    keeps: {
      reason: {
        name: 'marks',
        sentence:
          'A step has just emitted to the group or changed its timers. The group stays in memory for a short time, so that this takes effect only once. You need not do anything.',
      },
      test: (state) => (group) => state.steps.marks.has(group),
    },
    move: {
      has: ({ steps }, group) => steps.marks.has(group),
      write: ({ steps }, group, record) => steps.marks.writeGroup(group, record),
      read: ({ steps }, group, record) => steps.marks.readGroup(group, record),
    },
    sleep: null,
    drop: null,
  },
  {
    // The ids stay in their table while the group sleeps. Its lasting record keeps its number.
    name: 'ids',
    image: IDS_SECTION,
    keeps: {
      reason: { name: 'ids', sentence: 'A send to the group had an id, and may still be repeated.' },
      // The leader needs the name and the stays of a group to review its moved ids.
      test: ({ ids }, leaving) =>
        leaving === 'lastingSleep' ? (group) => ids.movedOf(group).length > 0 : (group) => ids.has(group),
    },
    move: {
      has: ({ ids }, group) => ids.movedOf(group).length > 0,
      write({ ids }, group, record, { hasPieces }) {
        const stays = ids.movedOf(group);
        // An empty source ends the marks.
        finish(writeMovedIds(record.string(''), hasPieces ? stays.map(beginningOf) : stays));
      },
      read: ({ ids }, group, record) => ids.setMoved(group, record.done ? [] : finish(readMovedIds(record))),
    },
    sleep: null,
    drop: null,
  },
];

/** Runs all steps without a break. */
function finish<Result>(steps: Generator<void, Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
