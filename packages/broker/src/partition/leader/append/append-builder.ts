/** Writes append commands; the layout is in command.ts. */
import { ByteWriter } from '@seriatim/bytes';
import { RUN_ID_WORDS } from '../../../contracts/ids.ts';
import type { Timer } from '../../../contracts/timers.ts';
import { LOGGED_ID_BYTES } from '../../state/append-header.ts';
import { COMMAND_APPEND, COMMAND_VERSION } from '../../state/command.ts';
import { type GroupNumber, keyOfGroup } from '../../state/group-key.ts';
import { writeTimers } from '../../state/timers/timer-list.ts';

/**
 * Builds one log entry. Call {@link begin}, add producers, groups, runs and bodies, then call
 * {@link finish}. Add the bodies in the order of their runs.
 */
export class AppendBuilder {
  readonly #producers = new ByteWriter(64);
  readonly #names = new ByteWriter(64);
  readonly #rows = new ByteWriter(64);
  readonly #ids = new ByteWriter(64);
  /** For each id, the messages of its run that follow its part. */
  readonly #following = new ByteWriter(64);
  #hasParts = false;
  readonly #timers = new ByteWriter(64);
  readonly #marks = new ByteWriter(64);
  #source = '';
  readonly #head = new ByteWriter(64);
  #producerCount = 0;
  #nameCount = 0;
  #runs = 0;
  #records = 0;
  #timestamp = 0;
  #baseOffset = 0;
  #bodyBytes = 0;
  #bodies: Uint8Array[] = [];

  get runs(): number {
    return this.#runs;
  }

  get records(): number {
    return this.#records;
  }

  begin(timestamp: number, baseOffset: number): void {
    this.#producers.reset();
    this.#names.reset();
    this.#rows.reset();
    this.#ids.reset();
    this.#following.reset();
    this.#hasParts = false;
    this.#timers.reset();
    this.#marks.reset();
    this.#source = '';
    this.#head.reset();
    this.#producerCount = 0;
    this.#nameCount = 0;
    this.#runs = 0;
    this.#records = 0;
    this.#bodyBytes = 0;
    this.#bodies = [];
    this.#timestamp = timestamp;
    this.#baseOffset = baseOffset;
  }

  /** Adds a producer to the table; returns its place for {@link run}. */
  producer(id: number, epoch: number): number {
    this.#producers.varint(id);
    this.#producers.varint(epoch);
    return ++this.#producerCount;
  }

  newGroup(group: GroupNumber, bytes: Uint8Array, start: number, end: number): void {
    this.#names.varint(group);
    this.#names.varint(end - start).raw(bytes, start, end);
    this.#nameCount++;
  }

  /**
   * Adds a run. `group` is a group number or NO_GROUP. `producerPlace` is what {@link producer}
   * returned, or 0 for a run that is not idempotent.
   */
  run(
    group: GroupNumber,
    producerPlace: number,
    count: number,
    routeEpoch: number,
    firstSequence: number,
    producerSequence: number,
    checksum: number,
    bodyBytes: number,
  ): void {
    const rows = this.#rows;
    rows.varint(keyOfGroup(group));
    rows.varint(producerPlace);
    rows.varint(count);
    if (group >= 0) {
      rows.varint(routeEpoch);
      rows.varint(firstSequence);
    }
    if (producerPlace > 0) rows.varint(producerSequence);
    rows.u32(checksum);
    rows.varint(bodyBytes);
    this.#runs++;
    this.#records += count;
  }

  /** Adds id `at` of `ids` to the next run, in which `following` messages come after its send. */
  id(ids: Int32Array, at: number, following = 0): void {
    this.#following.varint(following);
    this.#hasParts ||= following > 0;
    this.#ids.u32(this.#runs);
    for (let word = 0; word < RUN_ID_WORDS; word++)
      this.#ids.u32((ids[at * RUN_ID_WORDS + word] as number) >>> 0);
  }

  /** Adds the timer changes of the next run. */
  timers(placeholders: number, changes: readonly Timer[]): void {
    writeTimers(this.#timers.varint(this.#runs).varint(placeholders), changes);
  }

  /** Adds the mark that the next run gives its group. */
  mark(source: string, position: number): void {
    if (source === this.#source) this.#marks.varint(this.#runs * 2);
    else this.#marks.varint(this.#runs * 2 + 1).string(source);
    this.#marks.varint(position);
    this.#source = source;
  }

  /** Adds the bytes of one or more runs. {@link finish} copies them. */
  body(bytes: Uint8Array): void {
    this.#bodies.push(bytes);
    this.#bodyBytes += bytes.length;
  }

  /** Returns the command in a buffer that shares no memory. */
  finish(): Uint8Array {
    const head = this.#head;
    head.varint(this.#timestamp);
    head.varint(this.#baseOffset);
    head.varint(this.#records);
    head.varint(this.#producerCount);
    head.raw(this.#producers.view());
    head.varint(this.#nameCount);
    head.raw(this.#names.view());
    head.varint(this.#runs);
    const ids = this.#ids.length / LOGGED_ID_BYTES;
    if (ids > 0)
      this.#rows
        .varint(this.#runs + (this.#hasParts ? 2 : 1))
        .varint(ids)
        .raw(this.#ids.view());
    if (this.#hasParts) this.#rows.varint(this.#following.length).raw(this.#following.view());
    if (this.#timers.length > 0) this.#rows.raw(this.#timers.view());
    if (this.#marks.length > 0) this.#rows.varint(this.#runs).raw(this.#marks.view());
    const bodyStart = 6 + head.length + this.#rows.length;
    // Don't use Node's shared pool: caches may keep the entry for long, and it would keep a whole
    // pool slab in memory.
    const entry = Buffer.allocUnsafeSlow(bodyStart + this.#bodyBytes);
    entry[0] = COMMAND_VERSION;
    entry[1] = COMMAND_APPEND;
    entry.writeUInt32LE(bodyStart, 2);
    entry.set(head.view(), 6);
    entry.set(this.#rows.view(), 6 + head.length);
    let at = bodyStart;
    for (const body of this.#bodies) {
      entry.set(body, at);
      at += body.length;
    }
    this.#bodies = [];
    return entry;
  }
}
