/**
 * The timers of one group, in the order in which they fire. Memory, images, moves and the changes
 * in an append command share one layout: v timers, each (bytes name, v due, bytes message).
 *
 * A timer can begin with an empty name and its origin:
 * - of a producer: v 0, v sequence
 * - of a handler: v subscription, v generation, v first, v last, u8 flags; if it has fired, then
 *   v sequence and v offset
 */
import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import { ownerOf, PRODUCER, type Timer, type TimerOrigin } from '../../../contracts/timers.ts';
import { NEVER } from './due-tree.ts';

const FLAG_IN_ORDER = 1;
const FLAG_FIRED = 2;
const FLAG_SHARED = 4;

export const NO_MESSAGE: Uint8Array = new Uint8Array(0);

export function producerOrigin(sequence: number): TimerOrigin {
  return { subscription: PRODUCER, generation: 0, first: sequence, last: sequence, inOrder: false };
}

/** Identifies a timer within its group. */
export const timerId = (timer: Pick<Timer, 'name' | 'origin'>): string => `${ownerOf(timer)} ${timer.name}`;

/** The same as equal {@link timerId}s, without making the texts. */
export function isSameTimer(a: Pick<Timer, 'name' | 'origin'>, b: Pick<Timer, 'name' | 'origin'>): boolean {
  return a.name === b.name && ownerOf(a) === ownerOf(b);
}

export const isPending = ({ fired }: Timer): boolean => fired === undefined;

/** A change with `fired` only says so. The timer keeps its message and its place in the list. */
export function withChanges(timers: readonly Timer[], changes: readonly Timer[]): Timer[] {
  const [only] = changes;
  // Most groups have one timer, which needs no map and no sort.
  if (changes.length === 1 && only !== undefined && isPending(only)) {
    if (timers.every((timer) => isSameTimer(timer, only))) return only.due > 0 ? [only] : [];
  }
  const byId = new Map<string, Timer>();
  for (const timer of timers) byId.set(timerId(timer), timer);
  for (const change of changes) {
    const id = timerId(change);
    const before = byId.get(id);
    if (isPending(change)) {
      byId.delete(id);
      if (change.due > 0) byId.set(id, change);
    } else if (before !== undefined) {
      const { name, due, message, origin } = before;
      byId.set(id, { name, due, message, origin, fired: change.fired });
    }
  }
  // The sort is stable, so equal times keep the order in which they were set.
  return [...byId.values()].sort((a, b) => a.due - b.due);
}

/** The bytes that count for the limits. */
export function timerBytes(
  timers: readonly { readonly name: string; readonly message: Uint8Array | null }[],
): number {
  return timers.reduce((sum, { name, message }) => sum + Buffer.byteLength(name) + (message?.length ?? 0), 0);
}

/** The work of rewriting a list: 1 for each timer, and 1 for each 512 bytes. */
export const listWeight = (timers: number, bytes: number): number => timers + (bytes >> 9);

export function writeTimers(writer: ByteWriter, timers: readonly Timer[]): void {
  writer.varint(timers.length);
  for (const timer of timers) {
    if (timer.origin !== undefined) writeOrigin(writer.string(''), timer.origin, timer);
    writer.string(timer.name).varint(timer.due).delimited(timer.message);
  }
}

function writeOrigin(writer: ByteWriter, origin: TimerOrigin, { fired }: Timer): void {
  writer.varint(origin.subscription);
  if (origin.subscription === PRODUCER) {
    writer.varint(origin.first);
    return;
  }
  writer.varint(origin.generation).varint(origin.first).varint(origin.last);
  const flags = (origin.inOrder ? FLAG_IN_ORDER : 0) | (origin.isShared ? FLAG_SHARED : 0);
  writer.u8(flags | (fired === undefined ? 0 : FLAG_FIRED));
  if (fired !== undefined) writer.varint(fired.sequence).varint(fired.offset);
}

/** The messages share memory with the reader. */
export function readTimers(reader: ByteReader): Timer[] {
  const timers: Timer[] = [];
  for (let left = reader.varint(); left > 0; left--) {
    const name = reader.string();
    if (name !== '') timers.push({ name, due: reader.varint(), message: reader.delimited() });
    else timers.push(readWithOrigin(reader));
  }
  return timers;
}

function readWithOrigin(reader: ByteReader): Timer {
  const subscription = reader.varint();
  let origin: TimerOrigin;
  let fired: Timer['fired'];
  if (subscription === PRODUCER) {
    origin = producerOrigin(reader.varint());
  } else {
    const generation = reader.varint();
    const first = reader.varint();
    const last = reader.varint();
    const flags = reader.u8();
    origin = { subscription, generation, first, last, inOrder: (flags & FLAG_IN_ORDER) !== 0 };
    if ((flags & FLAG_SHARED) !== 0) origin = { ...origin, isShared: true };
    if ((flags & FLAG_FIRED) !== 0) fired = { sequence: reader.varint(), offset: reader.varint() };
  }
  return { name: reader.string(), due: reader.varint(), message: reader.delimited(), origin, fired };
}

/**
 * The sums of an encoded list. Reading them allocates nothing, so a replica can apply most changes
 * without decoding a timer. The next {@link read} overwrites the fields.
 */
export class ListOutline {
  timers = 0;
  pending = 0;
  /** The {@link timerBytes} of the pending timers. */
  bytes = 0;
  /** Of the first pending timer. */
  firstDue: number = NEVER;
  /** The owner of the last timer, and where its name lies. */
  #owner = PRODUCER;
  #nameStart = 0;
  #nameBytes = 0;

  /** Moves `reader` past a list. The reader must have the whole list in its bytes. */
  read(reader: ByteReader): this {
    this.timers = reader.varint();
    this.pending = 0;
    this.bytes = 0;
    this.firstDue = NEVER;
    for (let left = this.timers; left > 0; left--) this.#readTimer(reader);
    return this;
  }

  /** True if both lists have one timer, with the same owner and name. Each comes with its bytes. */
  isSameTimer(bytes: Uint8Array, other: ListOutline, otherBytes: Uint8Array): boolean {
    if (this.timers !== 1 || other.timers !== 1) return false;
    if (this.#owner !== other.#owner || this.#nameBytes !== other.#nameBytes) return false;
    for (let at = 0; at < this.#nameBytes; at++)
      if (bytes[this.#nameStart + at] !== otherBytes[other.#nameStart + at]) return false;
    return true;
  }

  #readTimer(reader: ByteReader): void {
    let hasFired = false;
    this.#owner = PRODUCER;
    this.#nameBytes = reader.varint();
    if (this.#nameBytes === 0) {
      this.#owner = reader.varint();
      skipVarints(reader, this.#owner === PRODUCER ? 1 : 3);
      hasFired = this.#owner !== PRODUCER && (reader.u8() & FLAG_FIRED) !== 0;
      if (hasFired) skipVarints(reader, 2);
      this.#nameBytes = reader.varint();
    }
    this.#nameStart = reader.advance(this.#nameBytes);
    const due = reader.varint();
    const messageBytes = reader.varint();
    reader.advance(messageBytes);
    if (hasFired) return;
    if (this.pending++ === 0) this.firstDue = due;
    this.bytes += this.#nameBytes + messageBytes;
  }
}

function skipVarints(reader: ByteReader, count: number): void {
  for (let left = count; left > 0; left--) reader.varint();
}
