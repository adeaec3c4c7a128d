/** The sections of an image that follow the groups' names. See image-codec.ts for the layout. */
import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import { DeletedRecords } from './deleted-records.ts';
import type { FormerGroups } from './former-groups.ts';
import type { GroupNames } from './group-names.ts';
import { GroupRecords } from './group-records.ts';
import type { IdTable } from './ids/id-table.ts';
import { ReplyTable } from './replies/reply-table.ts';
import { SleepSummary } from './sleep-summary.ts';
import type { StepsState } from './steps/steps-state.ts';
import { SubscriptionsState } from './subscription-state.ts';
import type { TimerTable } from './timers/timer-table.ts';
import { WriterFences } from './writer-fences.ts';

/** The first image version whose groups can keep named writers apart. It adds no section. */
export const NAMED_WRITERS_SINCE = 15;

/** The tables of the state that an image replaces. */
export interface StateTables {
  names: GroupNames;
  former: FormerGroups;
  records: GroupRecords;
  deleted: DeletedRecords;
  fences: WriterFences;
  subscriptions: SubscriptionsState;
  sleep: SleepSummary;
  replies: ReplyTable;
  timers: TimerTable;
  ids: IdTable;
  steps: StepsState;
}

/** A copy of a table, which later commands don't change. */
interface SectionCopy {
  /** The lowest image version that can hold the copy; 0: any. */
  readonly versionMin: number;
  /** Yields wherever a chunk may end. Bytes that it yields become a chunk of their own. */
  write(writer: ByteWriter, version: number): Iterable<unknown>;
}

/** How one table goes into an image, and comes back. */
export interface ImageSection {
  /** The first image version that has the section. It also orders the sections. */
  readonly since: number;
  /** Must take no time: a copy shares its large parts with the table until these change. */
  copy(tables: StateTables): SectionCopy;
  /** Fills or replaces an empty table. `rows` is the number of rows for groups. */
  read(tables: StateTables, reader: ByteReader, image: { version: number; rows: number }): Generator<void>;
}

export const RECORDS_SECTION: ImageSection = {
  since: 1,
  copy(tables) {
    const records = tables.records.copy();
    return {
      versionMin: 0,
      *write(writer) {
        yield* records.rowBytes();
        yield* records.writeExtras(writer);
      },
    };
  },
  *read(tables, reader, { rows }) {
    tables.records = yield* GroupRecords.read(reader, rows, tables.names);
  },
};

export const FENCES_SECTION: ImageSection = {
  since: 2,
  copy(tables) {
    const fences = tables.fences.copy();
    const versionMin = fences.keepsNamed ? NAMED_WRITERS_SINCE : 0;
    return { versionMin, write: (writer) => fences.write(writer) };
  },
  *read(tables, reader) {
    tables.fences = yield* WriterFences.read(reader);
  },
};

export const SUBSCRIPTIONS_SECTION: ImageSection = {
  since: 3,
  copy(tables) {
    const subscriptions = tables.subscriptions.copy();
    return {
      versionMin: subscriptions.versionMin,
      write: (writer, version) => subscriptions.write(writer, version),
    };
  },
  *read(tables, reader, { version }) {
    tables.subscriptions = yield* SubscriptionsState.read(reader, version);
  },
};

export const SLEEP_SECTION: ImageSection = {
  since: 7,
  copy(tables) {
    const sleep = tables.sleep.copy();
    return { versionMin: sleep.hasBegun ? this.since : 0, write: (writer) => sleep.write(writer) };
  },
  *read(tables, reader) {
    tables.sleep = yield* SleepSummary.read(reader);
  },
};

export const TIMERS_SECTION: ImageSection = {
  since: 8,
  copy({ timers }) {
    const write = timers.image();
    return write === null ? { versionMin: 0, write: writeNoTimers } : { versionMin: this.since, write };
  },
  read: ({ timers }, reader) => timers.read(reader),
};

export const REPLIES_SECTION: ImageSection = {
  since: 14,
  copy({ replies }) {
    return { versionMin: replies.rows.end === 0 ? 0 : this.since, write: replies.image() };
  },
  *read(tables, reader) {
    tables.replies = yield* ReplyTable.read(reader);
  },
};

export const STEPS_SECTION: ImageSection = {
  since: 9,
  copy({ steps }) {
    return { versionMin: steps.isEmpty ? 0 : this.since, write: steps.image() };
  },
  read: ({ steps }, reader) => steps.read(reader),
};

export const DELETED_SECTION: ImageSection = {
  since: 10,
  copy(tables) {
    const deleted = tables.deleted.copy();
    return { versionMin: deleted.isEmpty ? 0 : this.since, write: (writer) => deleted.write(writer) };
  },
  *read(tables, reader) {
    tables.deleted = yield* DeletedRecords.read(reader);
  },
};

export const LASTING_SECTION: ImageSection = {
  since: 11,
  copy(tables) {
    const sleep = tables.sleep.copy();
    const versionMin = sleep.lasting.sums.records > 0 ? this.since : 0;
    return { versionMin, write: (writer) => sleep.writeLasting(writer) };
  },
  read: ({ sleep }, reader) => sleep.readLasting(reader),
};

export const LAST_REMOVED_SECTION: ImageSection = {
  since: 12,
  copy({ deleted: { lastRemoved } }) {
    function* write(writer: ByteWriter): Generator<void> {
      writer.varint(lastRemoved);
      yield;
    }
    return { versionMin: lastRemoved === 0 ? 0 : this.since, write };
  },
  *read({ deleted }, reader) {
    deleted.lastRemoved = reader.varint();
    yield;
  },
};

export const IDS_SECTION: ImageSection = {
  since: 13,
  copy({ ids }) {
    return { versionMin: ids.size === 0 ? 0 : this.since, write: ids.image() };
  },
  read: ({ ids }, reader) => ids.read(reader),
};

function* writeNoTimers(writer: ByteWriter): Generator<void> {
  writer.varint(0);
  yield;
}
