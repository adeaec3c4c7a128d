import { decodeMessage } from '@seriatim/protocol';
import { FirstItems } from '../../../runtime/first-items.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import type { LogReader } from '../../read/log-reader.ts';
import { cutBefore, type RecordRun } from '../../read/run-cursor.ts';
import { plainLength } from '../../state/compressed-append.ts';
import { EVERY_GROUP, type GroupKey, groupOfKey, NO_KEY, UNGROUPED_KEY } from '../../state/group-key.ts';
import type { EntriesFound } from '../../state/memory-tail.ts';
import { firstUnsettled, type SubscriptionProgress } from '../../state/subscription-progress.ts';
import { FLAG_BEHIND } from '../../state/subscription-rows.ts';
import { orElse } from '../term/refusals.ts';

/** Bytes of the log that a search from the floor reads at a time, and in all. */
const READ_BYTES = 64 * 1024;
const READ_BYTES_MAX: number = 64 * 1024 * 1024;

/** No unsettled message lies before `offset`. With a group, one of that group lies there. */
export interface Unsettled {
  readonly offset: number;
  readonly group?: { readonly key: GroupKey; readonly name: string } | undefined;
}

/** The offsets `[from, to)`. */
interface Range {
  readonly from: number;
  readonly to: number;
}

/** A group that is behind, and has its next message at `offset` or later. */
interface Behind {
  readonly key: GroupKey;
  readonly offset: number;
}

/**
 * Finds the first stored message that a subscription has not settled. Only committed progress
 * counts, because a new leader would deliver the rest again.
 *
 * The progress gives only a lower bound. The row of a group that is behind can point far before its
 * head, and without a consumer the floor can rest on a settled or deleted message. {@link search}
 * reads the log to raise the bound.
 */
export class FirstUnsettled {
  readonly #log: LogReader;
  readonly #progress: SubscriptionProgress;
  /** For groups that are behind, a range without their messages. `isHead`: one lies at its end. */
  readonly #gaps = new Map<GroupKey, Range & { readonly isHead: boolean }>();
  /** It has no unsettled message, unless a group was rewound since. */
  #settled: Range & { readonly rewinds: number } = { from: 0, to: 0, rewinds: 0 };
  /** The last message that was found to be the first. */
  #found: Unsettled | null = null;

  constructor(log: LogReader, progress: SubscriptionProgress) {
    this.#log = log;
    this.#progress = progress;
  }

  /** What is known without a read about the messages from `start` on. Null: all are settled. */
  from(start: number): Unsettled | null {
    const { state } = this.#log;
    const { from, to } = this.#settledFrom(start);
    const found = this.#found;
    // Usually the same group waits for long, and no row needs a visit.
    if (found?.group !== undefined && found.offset === to && this.#positionOf(found.group.key) <= to)
      return found;
    let offset = Math.max(to, this.#progress.floor);
    let head = NO_KEY;
    this.#eachBehind(to, offset, (group) => {
      if (group.offset < offset) head = NO_KEY;
      if (this.#isHead(group)) head = group.key;
      offset = group.offset;
      return offset;
    });
    this.#settled = { from, to: Math.min(offset, state.nextOffset), rewinds: this.#progress.rewinds };
    if (offset >= state.nextOffset) return null;
    if (head === NO_KEY) return { offset };
    this.#found = { offset, group: { key: head, name: state.nameOf(head) } };
    return this.#found;
  }

  /** Makes {@link from} exact. False: a read has failed, or a further search has to go on. */
  async search(start: number): Promise<boolean> {
    const { rows } = this.#progress;
    for (const key of this.#gaps.keys()) if ((rows.flagsOf(key) & FLAG_BEHIND) === 0) this.#gaps.delete(key);
    if (this.from(start)?.group !== undefined) return true;
    if (!(await this.#readHeads(start).catch(orElse(false)))) return false;
    const first = this.from(start);
    if (first === null || first.group !== undefined) return true;
    return this.#searchLog(first.offset).catch(orElse(false));
  }

  /** Reads the heads of the groups that are furthest behind, until no other can lie before one. */
  async #readHeads(start: number): Promise<boolean> {
    const { to } = this.#settledFrom(start);
    // One more than is read: it says where the groups begin that stay unread.
    const unread = new FirstItems<Behind>(SIZES.retentionHeads + 1, (a, b) => a.offset - b.offset);
    let first = Math.max(to, this.#progress.floor);
    this.#eachBehind(to, first, (group) => {
      if (this.#isHead(group)) first = group.offset;
      else unread.add(group);
      return first;
    });
    for (const [read, { key, offset }] of unread.take().entries()) {
      if (offset >= first) break;
      if (read === SIZES.retentionHeads) return false;
      const end = this.#log.state.nextOffset;
      const head = await this.#log.head(key, offset);
      const gap = this.#gaps.get(key);
      const from = gap?.to === offset ? gap.from : offset;
      this.#gaps.set(key, { from, to: head?.offset ?? end, isHead: head !== null });
      first = Math.min(first, head?.offset ?? first);
    }
    return true;
  }

  /** Reads on from the end of what is known to be settled. */
  async #searchLog(from: number): Promise<boolean> {
    const log = this.#log;
    const { rewinds } = this.#progress;
    const end = log.state.nextOffset;
    let [bytes, reached] = [0, end];
    const read = async (offset: number): Promise<EntriesFound> => {
      if (bytes >= READ_BYTES_MAX) {
        reached = offset;
        return { entries: [], nextOffset: end };
      }
      const found = await log.read(offset, READ_BYTES);
      for (const { data } of found.entries) bytes += plainLength(data);
      return found;
    };
    const take = (run: RecordRun): Unsettled | undefined => {
      cutBefore(run, this.#positionOf(run.key));
      if (run.count === 0) return undefined;
      return { offset: run.offset, group: { key: run.key, name: this.#nameIn(run) } };
    };
    this.#found = await log.findRun(EVERY_GROUP, from, end, take, read);
    const to = this.#found?.offset ?? reached;
    const known = this.#settled;
    const continues = known.rewinds === rewinds && known.from <= from && from <= known.to;
    if (continues && to > known.to) this.#settled = { ...known, to };
    return this.#found !== null || reached === end;
  }

  #settledFrom(start: number): Range {
    const from = Math.max(start, this.#log.state.lowWatermark);
    const known = this.#settled;
    const isValid = known.rewinds === this.#progress.rewinds && known.from <= from && from <= known.to;
    return isValid ? known : { from, to: from };
  }

  /**
   * Visits the groups that are behind, and may have a message from `start` to `last`. Each visit
   * returns the new `last`.
   */
  #eachBehind(start: number, last: number, visit: (group: Behind) => number): void {
    const { state } = this.#log;
    const { rows } = this.#progress;
    for (let row = 0, left = rows.behind, end = last; left > 0 && row < rows.count; row++) {
      if ((rows.flags(row) & FLAG_BEHIND) === 0) continue;
      left--;
      if (rows.next(row) > end) continue;
      const key = rows.key(row);
      // After a reset during a search these rows are old, and the group may have left memory.
      if (key !== UNGROUPED_KEY && !state.names.has(groupOfKey(key))) continue;
      const next = Math.max(start, rows.next(row));
      const gap = this.#gaps.get(key);
      const offset = gap !== undefined && gap.from <= next ? Math.max(next, gap.to) : next;
      if (offset <= Math.min(end, state.lastOffsetOf(key))) end = visit({ key, offset });
    }
  }

  #isHead({ key, offset }: Behind): boolean {
    const gap = this.#gaps.get(key);
    return gap?.isHead === true && gap.to === offset;
  }

  /** The group needs no message below this offset. One that is behind reads its deleted ones too. */
  #positionOf(key: GroupKey): number {
    const isBehind = (this.#progress.rows.flagsOf(key) & FLAG_BEHIND) !== 0;
    return Math.max(firstUnsettled(this.#progress, key), isBehind ? 0 : this.#log.state.deleted.endOf(key));
  }

  /** Only its messages have the name of a group that sleeps. */
  #nameIn(run: RecordRun): string {
    const { state } = this.#log;
    if (run.key === UNGROUPED_KEY || state.names.has(groupOfKey(run.key))) return state.nameOf(run.key);
    const { message } = this.#log.headOf(run);
    return decodeMessage(Buffer.from(message), 0, message.length).group;
  }
}
