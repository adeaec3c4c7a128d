import { type ByteReader, ByteWriter, crc32 } from '@seriatim/bytes';
import type { Entry } from '@seriatim/raft';
import { invariant } from '../../../runtime/invariant.ts';
import type { GroupTables } from '../former-groups.ts';
import type { GroupNumber } from '../group-key.ts';
import { mustHold } from '../shard-fault.ts';
import type { CarryCommand } from './carry-command.ts';
import { ForwardMarks } from './forward-marks.ts';
import { type StatePointer, StateTable } from './state-table.ts';
import type { DecodedSteps, ValuesCommand } from './step-command.ts';

/** A steps or carry command whose sends are not known to be stored at their targets. */
export interface OutboxEntry {
  readonly index: number;
  /**
   * The positions of its first and last send. A partition numbers all its sends from 1. A carry
   * command can lack positions in between.
   */
  readonly first: number;
  readonly last: number;
  readonly sends: number;
  readonly bytes: number;
}

/** The entries in the order of their positions, and their sums. */
interface Outbox {
  readonly entries: OutboxEntry[];
  sends: number;
  bytes: number;
  /** A leader has found a send at this position stuck, so the open ones before it are too. */
  stuckTo: number;
}

/** What a partition replicates for steps. The states and the sends themselves stay in the log. */
export class StepsState {
  /** The states, by subscription. */
  readonly tables: Map<number, StateTable> = new Map();
  /** By subscription. An outbox outlives its subscription, and is removed when it is empty. */
  readonly outboxes: Map<number, Outbox> = new Map();
  readonly marks: ForwardMarks;
  readonly #groups: GroupTables;
  #lastPosition = 0;

  constructor(groups: GroupTables) {
    this.#groups = groups;
    this.marks = new ForwardMarks((group) => groups.names.view(group));
  }

  get isEmpty(): boolean {
    return this.#lastPosition + this.tables.size === 0 && this.marks.isEmpty;
  }

  /** The position of the partition's last send; 0: there was none. */
  get lastPosition(): number {
    return this.#lastPosition;
  }

  get stateBytes(): number {
    return [...this.tables.values()].reduce((sum, { bytes }) => sum + bytes, 0);
  }

  pointer(subscription: number, group: GroupNumber): StatePointer | undefined {
    return this.tables.get(subscription)?.get(this.#groups.names.rowOf(group));
  }

  /** True if the group has a state or a mark. */
  keeps(group: GroupNumber): boolean {
    return this.hasState(group) || this.marks.has(group);
  }

  /** True if any subscription has a state of the group. */
  hasState(group: GroupNumber): boolean {
    if (this.tables.size === 0) return false;
    const row = this.#groups.names.rowOf(group);
    for (const table of this.tables.values()) {
      if (table.has(row)) return true;
    }
    return false;
  }

  /** Like {@link hasState}, but the empty value of a moved group does not count. */
  hasValue(group: GroupNumber): boolean {
    return [...this.tables.keys()].some((id) => (this.pointer(id, group)?.length ?? 0) > 0);
  }

  /** Gives a group that wakes one of its states back. */
  restoreState(subscription: number, group: GroupNumber, pointer: StatePointer): void {
    this.#table(subscription).set(this.#groups.names.rowOf(group), pointer);
  }

  /** Frees the pointers of groups that go to sleep. */
  forgetStates(groups: readonly GroupNumber[]): void {
    for (const table of this.tables.values())
      for (const group of groups) table.delete(this.#groups.names.rowOf(group));
  }

  /** The position before the outbox's first send. It ignores the first `skipped` entries. */
  forwardedTo(subscription: number, skipped = 0): number {
    const next = this.outboxes.get(subscription)?.entries[skipped];
    return next === undefined ? this.#lastPosition : next.first - 1;
  }

  /** The lowest log index that an outbox needs. Infinity: there is no outbox. */
  get firstOutboxIndex(): number {
    let first = Number.POSITIVE_INFINITY;
    for (const { entries } of this.outboxes.values())
      for (const { index } of entries) first = Math.min(first, index);
    return first;
  }

  /** Applies the effects of a steps command of the current generation. */
  applyEffects({ data, index }: Entry, command: DecodedSteps): void {
    const { former, names, records } = this.#groups;
    const { subscription, generation, sends } = command;
    const table = this.#table(subscription);
    for (const { group, stored } of command.values) {
      const { length, byteOffset } = stored;
      const row = names.rowOf(group);
      const hasPointer = length > 0 || former.has(group) || records.stays(group).length > 0;
      const start = byteOffset - data.byteOffset;
      if (hasPointer && row >= 0)
        table.set(row, { index, start, length, checksum: crc32(stored), generation });
      else table.delete(row);
    }
    const first = this.#lastPosition + 1;
    this.#lastPosition += sends;
    if (sends > 0)
      this.#push(subscription, { index, first, last: this.#lastPosition, sends, bytes: data.length });
  }

  /** Replaces entries of an outbox with this one, or with nothing if it has no sends. */
  carrySends({ subscription, first, last, sends }: CarryCommand, { data, index }: Entry): void {
    const { entries = [], stuckTo = 0 } = this.outboxes.get(subscription) ?? {};
    const [head, tail] = [sends[0], sends.at(-1)];
    this.outboxes.delete(subscription);
    for (const entry of entries) if (entry.last < first) this.#push(subscription, entry);
    if (head !== undefined && tail !== undefined)
      this.#push(subscription, {
        index,
        first: head.position,
        last: tail.position,
        sends: sends.length,
        bytes: data.length,
      });
    for (const entry of entries) if (entry.last > last) this.#push(subscription, entry);
    this.stuck(subscription, stuckTo);
  }

  /** See {@link Outbox.stuckTo}. The outbox may have become empty meanwhile. */
  stuck(subscription: number, position: number): void {
    const outbox = this.outboxes.get(subscription);
    if (outbox !== undefined) outbox.stuckTo = Math.max(outbox.stuckTo, position);
  }

  /** Points states at their copies in this entry. Skips a state that has changed meanwhile. */
  carryStates({ subscription, values }: ValuesCommand, { data, index }: Entry): void {
    const table = this.tables.get(subscription);
    if (table === undefined) return;
    for (const { group, replaces, stored } of values) {
      const row = this.#groups.names.rowOf(group);
      const before = table.get(row);
      if (before?.index !== replaces) continue;
      table.set(row, { ...before, index, start: stored.byteOffset - data.byteOffset });
    }
  }

  /** Removes states. Skips a state that has changed meanwhile. */
  dropStates({ subscription, values }: ValuesCommand): void {
    const table = this.tables.get(subscription);
    if (table === undefined) return;
    for (const { group, replaces } of values) {
      const row = this.#groups.names.rowOf(group);
      if (table.get(row)?.index === replaces) table.delete(row);
    }
  }

  /**
   * Returns what writes a copy into an image. The layout is: v last position, the marks, the outbox
   * entries (each v subscription and the entry), v 0, the tables (each v subscription and the
   * table), v 0. An entry is v index, v last, v sends, v bytes.
   *
   * There are two more forms. If an entry lacks positions, v 0 and v first come before v
   * sends. After the entries of an outbox can come v subscription, v 0 and v stuckTo.
   */
  image(): (writer: ByteWriter) => Generator<void> {
    const head = new ByteWriter(1024).varint(this.#lastPosition);
    this.marks.write(head);
    for (const [id, { entries, stuckTo }] of this.outboxes) {
      for (const { index, first, last, sends, bytes } of entries) {
        head.varint(id).varint(index).varint(last);
        if (first !== last - sends + 1) head.varint(0).varint(first);
        head.varint(sends).varint(bytes);
      }
      if (stuckTo > 0) head.varint(id).varint(0).varint(stuckTo);
    }
    const tables = [...this.tables].map(([id, table]) => [id, table.copy()] as const);
    return function* (writer) {
      writer.raw(head.view()).varint(0);
      for (const [id, table] of tables) yield* table.write(writer.varint(id));
      writer.varint(0);
    };
  }

  /** Reads what {@link image} wrote, in parts. */
  *read(reader: ByteReader): Generator<void> {
    const next = (): number => reader.varint();
    this.#lastPosition = next();
    this.marks.read(reader);
    for (let id = next(); id > 0; id = next()) {
      const index = next();
      if (index === 0) {
        this.stuck(id, next());
        continue;
      }
      const [last, count] = [next(), next()];
      const [first, sends] = count === 0 ? [next(), next()] : [last - count + 1, count];
      this.#push(id, { index, first, last, sends, bytes: next() });
    }
    for (let id = next(); id > 0; id = next()) yield* this.#table(id).read(reader);
  }

  #table(subscription: number): StateTable {
    const table = this.tables.get(subscription) ?? new StateTable();
    this.tables.set(subscription, table);
    return table;
  }

  #push(subscription: number, entry: OutboxEntry): void {
    const outbox = this.outboxes.get(subscription) ?? { entries: [], sends: 0, bytes: 0, stuckTo: 0 };
    this.outboxes.set(subscription, outbox);
    const before = outbox.entries.at(-1)?.last ?? 0;
    mustHold(
      before < entry.first && entry.last <= this.#lastPosition,
      'the positions of an outbox are out of order',
    );
    outbox.entries.push(entry);
    outbox.sends += entry.sends;
    outbox.bytes += entry.bytes;
  }

  /** Drops the outbox entries whose sends are all stored, up to a position. */
  forwarded(subscription: number, position: number): void {
    const outbox = this.outboxes.get(subscription);
    if (outbox === undefined) return;
    const done = outbox.entries.findLastIndex(({ last }) => last <= position) + 1;
    for (const { sends, bytes } of outbox.entries.splice(0, done)) {
      outbox.sends -= sends;
      outbox.bytes -= bytes;
    }
    invariant(
      (outbox.sends === 0) === (outbox.entries.length === 0),
      'an outbox counts the sends of its entries',
    );
    if (outbox.sends === 0) this.outboxes.delete(subscription);
  }
}
