import { MESSAGE_STATUS_STORED, type OrderedProduceResponse } from '@seriatim/protocol';
import type { SendCall } from './send-call.ts';

/** Consecutive messages of one call that belong to the lane's group. */
export interface Segment {
  readonly call: SendCall;
  /** Index of its first message in the call; the others follow by `call.next`. */
  head: number;
  last: number;
  count: number;
  /** True if its messages have already failed, although the run continues. */
  answered: boolean;
  /** True after a shared run with it was refused as a whole. It joins no other one. */
  alone: boolean;
  /**
   * The next segment in the lane or run. A linked list is enough, because most have one or two
   * segments.
   */
  behind: Segment | null;
}

/** The id of the send that a segment begins with. */
export const idOf = ({ call: { order }, head }: Segment): string | undefined => order.id ?? order.ids?.[head];

/** Gives a segment's messages their receipts, which begin in the row `first`. */
export function report(
  { answered, call, head, count }: Segment,
  response: OrderedProduceResponse,
  first: number,
): void {
  if (answered) return;
  const partition = response.partitions[first] as number;
  const duplicate = response.statuses[first] !== MESSAGE_STATUS_STORED;
  const routeEpoch = response.routeEpochs[first] ?? 0;
  for (let row = first, index = head; row < first + count; row++, index = call.next(index)) {
    const offset = response.offsets[row] as number;
    call.stored(index, partition, offset, response.sequences[row] as number, routeEpoch, duplicate);
  }
}

/** Messages of one group that wait for their run, oldest first. */
export class SegmentQueue {
  first: Segment | null = null;
  last: Segment | null = null;

  /** Appends message `index` of a call. */
  append(call: SendCall, index: number): void {
    const { last } = this;
    if (last !== null && last.call === call) {
      call.link(last.last, index);
      last.last = index;
      last.count++;
      return;
    }
    const segment: Segment = {
      call,
      head: index,
      last: index,
      count: 1,
      answered: false,
      alone: false,
      behind: null,
    };
    if (last === null) this.first = segment;
    else last.behind = segment;
    this.last = segment;
  }

  /** Returns a segment to the head of the queue. */
  putFirst(segment: Segment): void {
    segment.behind = this.first;
    this.first = segment;
    this.last ??= segment;
  }

  /** Takes the first `count` messages of the first segment out of the queue. */
  take(count: number): Segment {
    const segment = this.first as Segment;
    if (count === segment.count) {
      this.first = segment.behind;
      if (this.first === null) this.last = null;
      segment.behind = null;
      return segment;
    }
    const { call, head, alone } = segment;
    let last = head;
    for (let i = 1; i < count; i++) last = call.next(last);
    segment.head = call.next(last);
    segment.count -= count;
    return { call, head, last, count, answered: false, alone, behind: null };
  }

  /** Removes the first segment that `from` accepts, and all segments after it. Returns them. */
  takeFrom(from: (segment: Segment) => boolean): Segment[] {
    const taken: Segment[] = [];
    let kept: Segment | null = null;
    for (let segment = this.first; segment !== null; segment = segment.behind) {
      if (taken.length > 0 || from(segment)) taken.push(segment);
      else kept = segment;
    }
    if (kept === null) this.first = null;
    else kept.behind = null;
    this.last = kept;
    return taken;
  }

  /** Removes only the segments of calls that were given up. Returns them. */
  takeAbandoned(): Segment[] {
    const taken: Segment[] = [];
    let kept: Segment | null = null;
    for (let segment = this.first; segment !== null; segment = segment.behind) {
      if (segment.call.abandoned === null) {
        kept = segment;
        continue;
      }
      taken.push(segment);
      if (kept === null) this.first = segment.behind;
      else kept.behind = segment.behind;
    }
    this.last = kept;
    return taken;
  }
}
