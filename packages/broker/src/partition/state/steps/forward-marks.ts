import type { ByteReader, ByteWriter } from '@seriatim/bytes';

/** Floors that a partition keeps. At this limit it forgets the one that was idle longest. */
const FLOORS_MAX = 4_096;

/**
 * Names the sends that one dispatcher commits. A recovery can use positions and terms a second
 * time, so the name also has the dispatcher's start time.
 */
export const sourceName = (shard: number, subscription: number, tokenEpoch: number, time: number): string =>
  `${shard}/${subscription}/${tokenEpoch}/${time}`;

export function outboxOf(source: string): { readonly shard: number; readonly subscription: number } {
  const [shard = 0, subscription = 0] = source.split('/').map(Number);
  return { shard, subscription };
}

/**
 * Keeps a target partition from storing a send twice. A group's *mark* is the position of the last
 * send that it has from a source. When the source has committed that it is done up to a position,
 * one *floor* replaces all marks up to there. The floor stops requests that arrive very late.
 */
export class ForwardMarks {
  /** By source and group number. No inner map is empty. */
  readonly #marks = new Map<string, Map<number, number>>();
  readonly #floors = new Map<string, number>();

  get isEmpty(): boolean {
    return this.#marks.size + this.#floors.size === 0;
  }

  /** The sources that have marks. */
  sources(): string[] {
    return [...this.#marks.keys()];
  }

  has(group: number): boolean {
    for (const marks of this.#marks.values()) if (marks.has(group)) return true;
    return false;
  }

  /** The position up to which the group has all sends of the source. */
  of(source: string, group: number): number {
    return this.#marks.get(source)?.get(group) ?? this.floor(source);
  }

  floor(source: string): number {
    return this.#floors.get(source) ?? 0;
  }

  raise(source: string, group: number, position: number): void {
    if (position <= this.of(source, group)) return;
    const marks = this.#marks.get(source);
    if (marks === undefined) this.#marks.set(source, new Map([[group, position]]));
    else marks.set(group, position);
  }

  release(source: string, floor: number): void {
    if (floor <= this.floor(source)) return;
    this.#floors.delete(source);
    this.#floors.set(source, floor);
    const [oldest = ''] = this.#floors.keys();
    if (this.#floors.size > FLOORS_MAX) this.#floors.delete(oldest);
    const marks = this.#marks.get(source) ?? new Map<number, number>();
    for (const [group, position] of marks) if (position <= floor) marks.delete(group);
    if (marks.size === 0) this.#marks.delete(source);
  }

  /** For a move: writes text source and v position for each mark of the group. */
  writeGroup(group: number, writer: ByteWriter): void {
    for (const [source, marks] of this.#marks)
      if (marks.has(group)) writer.string(source).varint(this.of(source, group));
  }

  /** Reads what {@link writeGroup} wrote, up to the reader's end. */
  readGroup(group: number, reader: ByteReader): void {
    while (!reader.done) this.raise(reader.string(), group, reader.varint());
  }

  /** v floors, each (text source, v position); v sources, each (text, v marks, each (v, v)). */
  write(writer: ByteWriter): void {
    writer.varint(this.#floors.size);
    for (const [source, floor] of this.#floors) writer.string(source).varint(floor);
    writer.varint(this.#marks.size);
    for (const [source, marks] of this.#marks) {
      writer.string(source).varint(marks.size);
      for (const [group, position] of marks) writer.varint(group).varint(position);
    }
  }

  read(reader: ByteReader): void {
    for (let left = reader.varint(); left > 0; left--) this.#floors.set(reader.string(), reader.varint());
    for (let sources = reader.varint(); sources > 0; sources--) {
      const source = reader.string();
      for (let left = reader.varint(); left > 0; left--) this.raise(source, reader.varint(), reader.varint());
    }
  }
}
