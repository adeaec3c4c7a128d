import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import type { GroupNumber } from '../group-key.ts';

/** Most sources with a `forwardedTo`. Beyond that, the one that was idle longest is forgotten. */
const SOURCES_MAX = 4_096;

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
 * that position (`forwardedTo`) replaces all marks up to there. It stops very late requests.
 */
export class ForwardMarks {
  /** By source and group number. No inner map is empty. */
  readonly #marks = new Map<string, Map<GroupNumber, number>>();
  readonly #forwardedTo = new Map<string, number>();

  get isEmpty(): boolean {
    return this.#marks.size + this.#forwardedTo.size === 0;
  }

  /** The sources that have marks. */
  sources(): string[] {
    return [...this.#marks.keys()];
  }

  has(group: GroupNumber): boolean {
    if (this.#marks.size === 0) return false;
    for (const marks of this.#marks.values()) if (marks.has(group)) return true;
    return false;
  }

  /** The position up to which the group has all sends of the source. */
  of(source: string, group: GroupNumber): number {
    return this.#marks.get(source)?.get(group) ?? this.forwardedTo(source);
  }

  forwardedTo(source: string): number {
    return this.#forwardedTo.get(source) ?? 0;
  }

  raise(source: string, group: GroupNumber, position: number): void {
    if (position <= this.of(source, group)) return;
    const marks = this.#marks.get(source);
    if (marks === undefined) this.#marks.set(source, new Map([[group, position]]));
    else marks.set(group, position);
  }

  release(source: string, forwardedTo: number): void {
    if (forwardedTo <= this.forwardedTo(source)) return;
    this.#forwardedTo.delete(source);
    this.#forwardedTo.set(source, forwardedTo);
    const [oldest = ''] = this.#forwardedTo.keys();
    if (this.#forwardedTo.size > SOURCES_MAX) this.#forwardedTo.delete(oldest);
    const marks = this.#marks.get(source) ?? new Map<GroupNumber, number>();
    for (const [group, position] of marks) if (position <= forwardedTo) marks.delete(group);
    if (marks.size === 0) this.#marks.delete(source);
  }

  /** For a move: writes text source and v position for each mark of the group. */
  writeGroup(group: GroupNumber, writer: ByteWriter): void {
    for (const [source, marks] of this.#marks)
      if (marks.has(group)) writer.string(source).varint(this.of(source, group));
  }

  /** Reads what {@link writeGroup} wrote, up to the reader's end. */
  readGroup(group: GroupNumber, reader: ByteReader): void {
    while (!reader.done) this.raise(reader.string(), group, reader.varint());
  }

  /**
   * v sources, each (text source, v forwardedTo). Then v sources with marks, each (text source,
   * v marks, each (v group, v position)).
   */
  write(writer: ByteWriter): void {
    writer.varint(this.#forwardedTo.size);
    for (const [source, forwardedTo] of this.#forwardedTo) writer.string(source).varint(forwardedTo);
    writer.varint(this.#marks.size);
    for (const [source, marks] of this.#marks) {
      writer.string(source).varint(marks.size);
      for (const [group, position] of marks) writer.varint(group).varint(position);
    }
  }

  read(reader: ByteReader): void {
    for (let left = reader.varint(); left > 0; left--)
      this.#forwardedTo.set(reader.string(), reader.varint());
    for (let sources = reader.varint(); sources > 0; sources--) {
      const source = reader.string();
      for (let left = reader.varint(); left > 0; left--)
        this.raise(source, reader.varint() as GroupNumber, reader.varint());
    }
  }
}
