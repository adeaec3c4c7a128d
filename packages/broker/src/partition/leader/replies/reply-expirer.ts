import { idWindowOf } from '@seriatim/protocol';
import { isFuture, timeAgo, timerStart } from '../../../contracts/node-time.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import { encodeReplyExpiry } from '../../state/replies/reply-command.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { asRefusal, succeeds } from '../term/refusals.ts';
import { Walk } from '../term/walk.ts';
import { IdOffsets } from './id-offsets.ts';

/** A window has up to this many stamps. So a reply stays longer by that part of it. */
const STAMPS_PER_WINDOW = 32;
/** At a limit, replies leave until this part of both limits is free. */
const FREED_PART = 1 / 16;
/** A partition keeps this many replies, however short the memory is. */
const CEILING_MIN = 10_000;
const CATCH_UP_MILLISECONDS = 2_000;

export type ReplyExpirerOptions = Pick<
  LeaderContext,
  'catchUp' | 'clock' | 'clockTrusted' | 'config' | 'memory' | 'settings' | 'state' | 'term'
>;

/** Says if a reply stays, given that its group has a live id which may cover it. */
type Spares = (offset: number) => boolean;
const ALL: Spares = () => true;
const NONE: Spares = () => false;

/** Rows of the table, and the bytes of their replies in the log. */
interface Amount {
  readonly rows: number;
  readonly bytes: number;
}
const EVERYTHING: Amount = { rows: Number.POSITIVE_INFINITY, bytes: Number.POSITIVE_INFINITY };
const isAny = ({ rows, bytes }: Amount): boolean => rows > 0 || bytes > 0;

/** The rows below `end` leave, except the `renewed` ones. Then `left` is still to be freed. */
interface Slice {
  readonly end: number;
  readonly renewed: number[];
  readonly left: Amount;
}

/** Removes the replies whose window is over, and the oldest ones beyond the limits. */
export class ReplyExpirer {
  /** Run it regularly. A later round repeats what fails. */
  readonly round: Round;
  readonly #options: ReplyExpirerOptions;
  /** The replies at the time when they began to endanger a replica; null: they don't. */
  #ceiling: number | null = null;

  constructor(options: ReplyExpirerOptions) {
    this.#options = options;
    this.round = new Round(options.term, () => this.#run());
  }

  /** Call it when the term is confirmed. */
  start(): void {
    const { term } = this.#options;
    term.listen({
      stepped: () => {
        if (!this.round.isRunning && this.#isFull()) term.soon(() => void this.round.runIfIdle());
      },
    });
  }

  async #run(): Promise<void> {
    const { state } = this.#options;
    if (state.replies.count === 0) return;
    await (this.#isFull() ? this.#makeRoom() : this.#expire()).catch(asRefusal);
  }

  async #expire(): Promise<void> {
    const { catchUp, clock, state, term } = this.#options;
    const time = this.#nextStamp();
    if (time > 0) await term.commit(encodeReplyExpiry({ time, end: 0, renewed: [] }));
    if (this.#dueEnd() === 0) return;
    // This node may have missed a longer window.
    if (!(await succeeds(catchUp(clock.now() + CATCH_UP_MILLISECONDS)))) return;
    const end = this.#dueEnd();
    while (state.replies.rows.first < end) await this.#remove(end, ALL);
  }

  /** Removes the oldest rows of one kind, until it has freed the excess. */
  async #makeRoom(): Promise<void> {
    const { rows } = this.#options.state.replies;
    // Later rows stay: their ids can be newer than the choice of what to spare.
    const { end } = rows;
    let wanted = this.#excess();
    const spares = await this.#mostSparing(end, wanted);
    while (rows.first < end && isAny(wanted)) {
      const rest = await this.#remove(end, spares, wanted);
      // A sparing sweep frees at most what was counted. A deletion can make that less.
      wanted = spares === NONE ? this.#excess() : smaller(rest, this.#excess());
    }
  }

  /**
   * Replies whose ids live go last: only if the others are less than `wanted`. An id knows only
   * the last message of its send, so the first choice spares all that it may cover.
   *
   * It only counts. A sweep that falls short would renew the whole table in vain, and so put the
   * newest replies in front, where the next sweep removes them.
   */
  async #mostSparing(end: number, wanted: Amount): Promise<Spares> {
    if (await this.#wouldFree(end, ALL, wanted)) return ALL;
    const offsets = new IdOffsets(this.#options.state.ids);
    const lastOfSend: Spares = (offset) => offsets.has(offset);
    return (await this.#wouldFree(end, lastOfSend, wanted)) ? lastOfSend : NONE;
  }

  /** Says if `wanted` can leave below `end`. Other work runs between its slices. */
  async #wouldFree(end: number, spares: Spares, wanted: Amount): Promise<boolean> {
    const { state } = this.#options;
    let slice = this.#slice(state.replies.rows.first, end, spares, wanted);
    while (slice.end < end && isAny(slice.left)) {
      await new Walk(this.#options, 'records').next();
      slice = this.#slice(slice.end, end, spares, slice.left);
    }
    return !isAny(slice.left);
  }

  /** Commits one slice of the rows below `wantedEnd`. Returns what is still to be freed. */
  async #remove(wantedEnd: number, spares: Spares, wanted = EVERYTHING): Promise<Amount> {
    const { state, term } = this.#options;
    const { end, renewed, left } = this.#slice(state.replies.rows.first, wantedEnd, spares, wanted);
    await term.commit(encodeReplyExpiry({ time: 0, end, renewed }));
    return left;
  }

  /** What one command would do that begins at the row `first`. */
  #slice(first: number, wantedEnd: number, spares: Spares, wanted: Amount): Slice {
    const { state } = this.#options;
    const { rows } = state.replies;
    const endMax = Math.min(wantedEnd, first + SIZES.expiredReplies);
    const left = { ...wanted };
    const renewed: number[] = [];
    let row = first;
    for (; row < endMax && isAny(left); row++) {
      const { group, index, length, offset } = rows.get(row);
      if (index > 0 && spares(offset) && state.ids.mayBeRepeated(group, offset)) renewed.push(row);
      else {
        left.rows--;
        if (index > 0) left.bytes -= length;
      }
    }
    return { end: row, renewed, left };
  }

  #isFull(): boolean {
    return isAny(this.#excess(1));
  }

  /** What the table has beyond this part of its limits. */
  #excess(part = 1 - FREED_PART): Amount {
    const { config, state } = this.#options;
    const repliesMax = this.#updateLimit();
    return {
      rows: state.replies.count - Math.floor(repliesMax * part),
      bytes: state.replies.bytes - Math.floor(config.replyBytesMax * part),
    };
  }

  /** Steps must go on when memory is short, as ids wait for them. Their replies replace old ones. */
  #updateLimit(): number {
    const { config, memory, state } = this.#options;
    if (memory?.isHeavy('critical', 'replies')) this.#ceiling ??= Math.max(state.replies.count, CEILING_MIN);
    else this.#ceiling = null;
    // Moved ids count too, because a group leaves its replies here.
    const furtherIds = Math.max(0, state.ids.size - config.idsMax);
    const repliesMax = config.repliesMax + furtherIds;
    return Math.min(repliesMax, this.#ceiling ?? repliesMax);
  }

  /** The time for the replies that have none; 0: it is too early, or the clocks disagree. */
  #nextStamp(): number {
    const { clock, clockTrusted, settings, state } = this.#options;
    const { rows, stamps } = state.replies;
    const now = clockTrusted() ? Math.ceil(timerStart(clock) ?? 0) : 0;
    const last = stamps.at(-1);
    if (last === undefined || isFuture(clock, last.time)) return now;
    return last.end < rows.end && now > last.time + idWindowOf(settings()) / STAMPS_PER_WINDOW ? now : 0;
  }

  /** The window of the rows below this number is over. */
  #dueEnd(): number {
    const { clock, clockTrusted, settings, state } = this.#options;
    if (!clockTrusted()) return 0;
    const since = timeAgo(clock, idWindowOf(settings()));
    return state.replies.stamps.findLast(({ time }) => time < since)?.end ?? 0;
  }
}

const smaller = (one: Amount, other: Amount): Amount => ({
  rows: Math.min(one.rows, other.rows),
  bytes: Math.min(one.bytes, other.bytes),
});
