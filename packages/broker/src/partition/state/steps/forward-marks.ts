import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import type { ForwardedPosition } from '../../../contracts/steps.ts';
import type { GroupNumber } from '../group-key.ts';

/**
 * Most sources with a forwarded position. Beyond that, the one that was idle longest is forgotten.
 */
const SOURCES_MAX = 4_096;

/**
 * Names the sends that one dispatcher commits. A recovery can use positions and terms a second
 * time, so the name also has the dispatcher's start time.
 */
export const sourceName = (shard: number, subscription: number, tokenEpoch: number, time: number): string =>
  `${shard}/${subscription}/${tokenEpoch}/${time}`;

const PASSING = '/passing';

/** True for the source of emits that may go ahead of refused timer changes. */
export const isPassing = (source: string): boolean => source.endsWith(PASSING);

/** Such emits need a mark of their own, or the target would take the timer changes for a repeat. */
export const passingSource = (source: string): string => `${source}${PASSING}`;

export function outboxOf(source: string): { readonly shard: number; readonly subscription: number } {
  const [shard = 0, subscription = 0] = source.split('/').map(Number);
  return { shard, subscription };
}

/** A ForwardedPosition. Each exception is below `position`. */
interface Forwarded {
  readonly position: number;
  readonly exceptions: ReadonlyMap<string, number>;
}
const NOTHING_FORWARDED: Forwarded = { position: 0, exceptions: new Map() };

/**
 * Keeps a target partition from storing a send twice. A group's *mark* is the position of the last
 * send that it has from a source. When the source has committed that it is done up to a position,
 * that position (the *forwarded position*) replaces all marks up to there. It stops very late
 * requests. A group that still waits for a send has a lower forwarded position, or it would take
 * that send for a repeat.
 */
export class ForwardMarks {
  /** By source and group number. No inner map is empty. */
  readonly #marks = new Map<string, Map<GroupNumber, number>>();
  readonly #forwarded = new Map<string, Forwarded>();
  readonly #nameOf: (group: GroupNumber) => Uint8Array;

  constructor(nameOf: (group: GroupNumber) => Uint8Array) {
    this.#nameOf = nameOf;
  }

  get isEmpty(): boolean {
    return this.#marks.size + this.#forwarded.size === 0;
  }

  /** The sources that have marks or exceptions. A newer forwarded position can remove these. */
  sources(): string[] {
    const excepting = [...this.#forwarded].flatMap(([source, { exceptions }]) =>
      exceptions.size > 0 ? source : [],
    );
    return [...new Set([...this.#marks.keys(), ...excepting])];
  }

  has(group: GroupNumber): boolean {
    if (this.#marks.size === 0) return false;
    for (const marks of this.#marks.values()) if (marks.has(group)) return true;
    return false;
  }

  /**
   * The position up to which the group has all sends of the source. A group that is not in memory
   * yet needs its `name`.
   */
  of(source: string, group: GroupNumber, name?: Uint8Array): number {
    const mark = this.#marks.get(source)?.get(group);
    return mark ?? this.#positionOf(this.#forwarded.get(source) ?? NOTHING_FORWARDED, group, name);
  }

  raise(source: string, group: GroupNumber, position: number): void {
    if (position <= this.of(source, group)) return;
    const marks = this.#marks.get(source);
    if (marks === undefined) this.#marks.set(source, new Map([[group, position]]));
    else marks.set(group, position);
  }

  /** True if the forwarded position is higher than the known one, for at least one group. */
  isNews(source: string, { position, exceptions }: ForwardedPosition): boolean {
    const known = this.#forwarded.get(source) ?? NOTHING_FORWARDED;
    const told = new Map(exceptions);
    return (
      position > known.position ||
      [...known.exceptions].some(([name, at]) => (told.get(name) ?? position) > at)
    );
  }

  /** True if the forwarded position would replace a mark. */
  passesMark(source: string, { position, exceptions }: ForwardedPosition): boolean {
    const forwarded = { position, exceptions: new Map(exceptions) };
    return [...(this.#marks.get(source) ?? [])].some(
      ([group, mark]) => mark <= this.#positionOf(forwarded, group),
    );
  }

  /**
   * No group's forwarded position ever falls, even if a new leader of the source knows less than
   * the last.
   */
  release(source: string, told: ForwardedPosition): void {
    if (!this.isNews(source, told)) return;
    const known = this.#forwarded.get(source) ?? NOTHING_FORWARDED;
    const forwarded = higherOf(known, { position: told.position, exceptions: new Map(told.exceptions) });
    this.#forwarded.delete(source);
    this.#forwarded.set(source, forwarded);
    const [oldest = ''] = this.#forwarded.keys();
    if (this.#forwarded.size > SOURCES_MAX) this.#forwarded.delete(oldest);
    const marks = this.#marks.get(source) ?? new Map<GroupNumber, number>();
    for (const [group, position] of marks)
      if (position <= this.#positionOf(forwarded, group)) marks.delete(group);
    if (marks.size === 0) this.#marks.delete(source);
  }

  #positionOf({ position, exceptions }: Forwarded, group: GroupNumber, name?: Uint8Array): number {
    if (exceptions.size === 0) return position;
    return exceptions.get(Buffer.from(name ?? this.#nameOf(group)).toString('utf8')) ?? position;
  }

  /** For a move: writes text source and v position for each mark of the group. */
  writeGroup(group: GroupNumber, writer: ByteWriter): void {
    for (const [source, marks] of this.#marks)
      if (marks.has(group)) writer.string(source).varint(this.of(source, group));
  }

  /** Reads what {@link writeGroup} wrote, up to the reader's end or an empty source. */
  readGroup(group: GroupNumber, reader: ByteReader): void {
    while (!reader.done) {
      const source = reader.string();
      if (source === '') return;
      this.raise(source, group, reader.varint());
    }
  }

  /**
   * v sources, each (text source, v forwarded position). Then v sources with marks, each (text
   * source, v marks, each (v group, v position)). Exceptions can come
   * before a forwarded position: v 0, v exceptions, each (text group, v position).
   */
  write(writer: ByteWriter): void {
    writer.varint(this.#forwarded.size);
    for (const [source, { position, exceptions }] of this.#forwarded) {
      writer.string(source);
      if (exceptions.size > 0) writer.varint(0).varint(exceptions.size);
      for (const [name, lower] of exceptions) writer.string(name).varint(lower);
      writer.varint(position);
    }
    writer.varint(this.#marks.size);
    for (const [source, marks] of this.#marks) {
      writer.string(source).varint(marks.size);
      for (const [group, position] of marks) writer.varint(group).varint(position);
    }
  }

  /** It looks up the names of groups, so an image must have those before the marks. */
  read(reader: ByteReader): void {
    for (let left = reader.varint(); left > 0; left--)
      this.#forwarded.set(reader.string(), readForwarded(reader));
    for (let sources = reader.varint(); sources > 0; sources--) {
      const source = reader.string();
      for (let left = reader.varint(); left > 0; left--)
        this.raise(source, reader.varint() as GroupNumber, reader.varint());
    }
  }
}

function higherOf(a: Forwarded, b: Forwarded): Forwarded {
  const position = Math.max(a.position, b.position);
  const exceptions = new Map<string, number>();
  for (const name of [...a.exceptions.keys(), ...b.exceptions.keys()]) {
    const lower = Math.max(a.exceptions.get(name) ?? a.position, b.exceptions.get(name) ?? b.position);
    if (lower < position) exceptions.set(name, lower);
  }
  return { position, exceptions };
}

function readForwarded(reader: ByteReader): Forwarded {
  const position = reader.varint();
  if (position > 0) return { ...NOTHING_FORWARDED, position };
  const exceptions = new Map<string, number>();
  for (let left = reader.varint(); left > 0; left--) exceptions.set(reader.string(), reader.varint());
  return { position: reader.varint(), exceptions };
}
