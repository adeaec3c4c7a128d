/**
 * The timers of one group, in the order in which they fire. Memory, images, moves and the changes
 * in an append command share one layout: v timers, each (bytes name, v due, bytes message).
 */
import type { ByteReader, ByteWriter } from '@seriatim/bytes';

export interface Timer {
  readonly name: string;
  /** Milliseconds since 1970. In a change, 0 removes the timer. */
  readonly due: number;
  /** The fields of a Message, without its group. */
  readonly message: Uint8Array;
}

export function withChanges(timers: readonly Timer[], changes: readonly Timer[]): Timer[] {
  // Most groups have one timer, which needs no map and no sort.
  if (changes.length === 1 && timers.every(({ name }) => name === changes[0]?.name))
    return changes.filter(({ due }) => due > 0);
  const byName = new Map<string, Timer>();
  for (const timer of timers) byName.set(timer.name, timer);
  for (const change of changes) {
    byName.delete(change.name);
    if (change.due > 0) byName.set(change.name, change);
  }
  // The sort is stable, so equal times keep the order in which they were set.
  return [...byName.values()].sort((a, b) => a.due - b.due);
}

/** The bytes that count for the limits. */
export function timerBytes(
  timers: readonly { readonly name: string; readonly message: Uint8Array | null }[],
): number {
  return timers.reduce((sum, { name, message }) => sum + Buffer.byteLength(name) + (message?.length ?? 0), 0);
}

export function writeTimers(writer: ByteWriter, timers: readonly Timer[]): void {
  writer.varint(timers.length);
  for (const { name, due, message } of timers) writer.string(name).varint(due).delimited(message);
}

/** The messages share memory with the reader. */
export function readTimers(reader: ByteReader): Timer[] {
  const timers: Timer[] = [];
  for (let left = reader.varint(); left > 0; left--) {
    timers.push({ name: reader.string(), due: reader.varint(), message: reader.delimited() });
  }
  return timers;
}
