import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import type { ResumedLease } from '../../contracts/consume.ts';
import type { GroupKey } from './group-key.ts';
import type { Row } from './subscription-rows.ts';

/** Cancels kept of a subscription. Part of the replicated state, so the same on all replicas. */
export const CANCELS_KEPT = 1000;

/** The messages that one cancel has settled in one stay. */
interface CancelledRange {
  readonly key: GroupKey;
  readonly routeEpoch: number;
  readonly first: number;
  readonly last: number;
  /** The offset after the last message. */
  readonly end: number;
}

/**
 * The latest cancels of a subscription. A group's row says that messages are settled, but not how.
 * Callers and holders that ask later learn here that it was a cancel.
 */
export class CancelledRanges {
  /** A message below this offset may belong to a cancel that is no longer kept. */
  forgottenBelow = 0;
  #ranges: CancelledRange[] = [];

  get isEmpty(): boolean {
    return this.#ranges.length === 0 && this.forgottenBelow === 0;
  }

  /** `row` is the group's row after the cancel. */
  add(key: GroupKey, first: number, { routeEpoch, settled: last, next: end }: Row): void {
    this.#ranges.push({ key, routeEpoch, first, last, end });
    if (this.#ranges.length <= CANCELS_KEPT) return;
    this.forgottenBelow = Math.max(this.forgottenBelow, this.#ranges.shift()?.end ?? 0);
  }

  /** Messages that a rewind delivers again are no longer cancelled. `row` is the row after it. */
  rewind(key: GroupKey, { routeEpoch, settled }: Row): void {
    this.#ranges = this.#ranges.flatMap((range) => {
      if (range.key !== key || range.routeEpoch !== routeEpoch) return range;
      return range.first > settled ? [] : { ...range, last: Math.min(range.last, settled) };
    });
  }

  /** The last sequence of the cancel that has settled this message; 0: no such cancel is kept. */
  lastWith(key: GroupKey, routeEpoch: number, sequence: number): number {
    const has = (range: CancelledRange): boolean =>
      range.key === key &&
      range.routeEpoch === routeEpoch &&
      range.first <= sequence &&
      sequence <= range.last;
    return this.#ranges.find(has)?.last ?? 0;
  }

  /** Like {@link lastWith}, for a cancel of any message that a holder has from its head on. */
  lastHeld(key: GroupKey, { routeEpoch, headOffset, lastSequence }: ResumedLease): number {
    const has = (range: CancelledRange): boolean =>
      range.key === key &&
      range.routeEpoch === routeEpoch &&
      range.first <= lastSequence &&
      range.end > headOffset;
    return headOffset < 0 ? 0 : (this.#ranges.findLast(has)?.last ?? 0);
  }

  copy(): CancelledRanges {
    const copy = new CancelledRanges();
    copy.forgottenBelow = this.forgottenBelow;
    copy.#ranges = [...this.#ranges];
    return copy;
  }

  /** v forgotten below, v ranges, each v key, route epoch, first, last, end. */
  write(writer: ByteWriter): void {
    writer.varint(this.forgottenBelow).varint(this.#ranges.length);
    for (const { key, routeEpoch, first, last, end } of this.#ranges)
      writer.varint(key).varint(routeEpoch).varint(first).varint(last).varint(end);
  }

  static read(reader: ByteReader): CancelledRanges {
    const ranges = new CancelledRanges();
    ranges.forgottenBelow = reader.varint();
    ranges.#ranges = Array.from({ length: reader.varint() }, () => ({
      key: reader.varint() as GroupKey,
      routeEpoch: reader.varint(),
      first: reader.varint(),
      last: reader.varint(),
      end: reader.varint(),
    }));
    return ranges;
  }
}
