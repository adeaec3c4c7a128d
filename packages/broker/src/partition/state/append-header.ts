/** The parsed header of an append command, in columns. The layout is in command.ts. */
import { ByteReader } from '@seriatim/bytes';
import { RUN_ID_WORDS } from '../../contracts/ids.ts';
import { commandKind } from './command.ts';
import { isAppend, plainLength } from './compressed-append.ts';
import { type GroupKey, type GroupNumber, groupOfKey, NO_GROUP } from './group-key.ts';
import { mustHold } from './shard-fault.ts';
import { ListOutline } from './timers/timer-list.ts';

/** An id with the number of its run. */
export const LOGGED_ID_BYTES: number = 4 + 4 * RUN_ID_WORDS;

/** The time stamp of an append command. It parses nothing else. */
export const appendTime = (data: Uint8Array): number => new ByteReader(data, 6).varint();

/**
 * Holds one parsed header. {@link read} fills the arrays, and the next read overwrites them. Items
 * beyond `runs` and `newGroups` are left over from earlier reads. Each reader keeps its own
 * instance, so that reading an entry allocates nothing.
 */
export class AppendHeader {
  timestamp = 0;
  baseOffset = 0;
  records = 0;
  bodyStart = 0;
  /** How many ids the runs have, and where these begin. */
  ids = 0;
  idsStart = 0;
  /** Where the ids' places in their runs begin. They end at `timersStart`, and may be left out. */
  partsStart = 0;
  /** Where the timer changes and marks begin. They end at the body. */
  timersStart = 0;
  runs = 0;
  /** Group number, or {@link NO_GROUP}. */
  group: GroupNumber[] = [];
  count: number[] = [];
  routeEpoch: number[] = [];
  firstSequence: number[] = [];
  /** Producer id; 0: the run is not idempotent. */
  producer: number[] = [];
  epoch: number[] = [];
  producerSequence: number[] = [];
  checksum: number[] = [];
  /** End of the run in the plain command. Only a RunCursor can read the body. */
  bodyEnd: number[] = [];
  /** Where the run's timer changes begin; 0: it has none. */
  changesStart: number[] = [];
  /** Messages that count for the run's producer, but are not stored. */
  placeholders: number[] = [];
  newGroups = 0;
  newGroup: GroupNumber[] = [];
  /** Where the new group's name lies in the entry's data. */
  nameStart: number[] = [];
  nameEnd: number[] = [];

  readonly #producers: number[] = [];
  readonly #epochs: number[] = [];
  readonly #outline = new ListOutline();
  readonly #reader: ByteReader = new ByteReader(new Uint8Array(0));

  /**
   * Parses a header. Throws a ShardFault or a DecodeError if `data` is not an append command that
   * this node understands.
   */
  read(data: Uint8Array): void {
    mustHold(isAppend(commandKind(data)), 'not an append command');
    const reader = this.#reader;
    reader.open(data, 2);
    const bodyStart = reader.u32();
    mustHold(bodyStart <= data.length, 'append command: the header is longer than the command');
    reader.open(data, 6, bodyStart);
    this.bodyStart = bodyStart;
    this.timestamp = reader.varint();
    this.baseOffset = reader.varint();
    this.records = reader.varint();
    this.#readTables(reader);
    this.#readRuns(reader, plainLength(data));
    this.ids = 0;
    this.timersStart = reader.position;
    const section = reader.done ? 0 : reader.varint() - this.runs;
    if (section !== 1 && section !== 2) return;
    this.ids = reader.varint();
    this.idsStart = reader.advance(this.ids * LOGGED_ID_BYTES);
    this.partsStart = section === 2 ? reader.advance(reader.varint()) : reader.position;
    this.timersStart = reader.position;
  }

  /**
   * Finds the timer changes of the command that was read last, and fills {@link changesStart} and
   * {@link placeholders}. False: it has none, and these are not filled. Calls `onMark` for each run
   * that comes from an outbox.
   */
  findTimerChanges(
    data: Uint8Array,
    onMark?: (source: string, group: GroupNumber, position: number) => void,
  ): boolean {
    if (this.timersStart === this.bodyStart) return false;
    for (let run = 0; run < this.runs; run++) {
      this.changesStart[run] = 0;
      this.placeholders[run] = 0;
    }
    const reader = new ByteReader(data, this.timersStart, this.bodyStart);
    while (!reader.done) {
      const run = reader.varint();
      if (run === this.runs) break;
      mustHold(run < this.runs && this.group[run] !== NO_GROUP, 'append command: timers have no group');
      this.placeholders[run] = reader.varint();
      this.changesStart[run] = reader.position;
      this.#outline.read(reader);
    }
    for (let source = ''; onMark !== undefined && !reader.done; ) {
      const packed = reader.varint();
      if (packed % 2 === 1) source = reader.string();
      onMark(source, this.group[packed >>> 1] as GroupNumber, reader.varint());
    }
    return true;
  }

  /** After {@link findTimerChanges} has found some: a reader at a run's changes, or null. */
  changesOf(data: Uint8Array, run: number): ByteReader | null {
    const start = this.changesStart[run] as number;
    return start === 0 ? null : new ByteReader(data, start, this.bodyStart);
  }

  #readTables(reader: ByteReader): void {
    const producers = reader.varint();
    for (let at = 0; at < producers; at++) {
      this.#producers[at] = reader.varint();
      this.#epochs[at] = reader.varint();
    }
    this.#producers.length = producers;
    const newGroups = reader.varint();
    this.newGroups = newGroups;
    for (let at = 0; at < newGroups; at++) {
      this.newGroup[at] = reader.varint() as GroupNumber;
      const length = reader.varint();
      const start = reader.advance(length);
      this.nameStart[at] = start;
      this.nameEnd[at] = start + length;
    }
  }

  #readRuns(reader: ByteReader, dataLength: number): void {
    const runs = reader.varint();
    this.runs = runs;
    let body = this.bodyStart;
    let records = 0;
    for (let run = 0; run < runs; run++) {
      const group = groupOfKey(reader.varint() as GroupKey);
      const place = reader.varint();
      const count = reader.varint();
      mustHold(
        place <= this.#producers.length,
        'append command: a run names a producer that is not in the table',
      );
      this.group[run] = group;
      this.count[run] = count;
      this.routeEpoch[run] = group < 0 ? 0 : reader.varint();
      this.firstSequence[run] = group < 0 ? 0 : reader.varint();
      this.producer[run] = place === 0 ? 0 : (this.#producers[place - 1] as number);
      this.epoch[run] = place === 0 ? 0 : (this.#epochs[place - 1] as number);
      this.producerSequence[run] = place === 0 ? 0 : reader.varint();
      this.checksum[run] = reader.u32();
      body += reader.varint();
      this.bodyEnd[run] = body;
      records += count;
    }
    mustHold(body === dataLength, 'append command: body lengths do not add up');
    mustHold(records === this.records, 'append command: record counts do not add up');
  }
}
