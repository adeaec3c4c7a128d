/** Where a read begins: the options that say it, and the fields of the request. */
import { isDate } from 'node:util/types';
import {
  FETCH_FROM_AFTER_SEQUENCE,
  FETCH_FROM_EARLIEST,
  FETCH_FROM_LAST_MESSAGES,
  FETCH_FROM_LATEST,
  FETCH_FROM_OFFSET,
  FETCH_FROM_TIME,
  type FetchRequest,
  parsePosition,
  type ReadPosition,
} from '@seriatim/protocol';
import {
  accepting,
  type Checks,
  invalidArgument,
  object,
  optional,
  orDigits,
  wholeNumber,
} from '../contracts/arguments.ts';

/** Where to begin: at the first stored message, after the last one, or at an offset. */
export type ReadFrom = 'earliest' | 'latest' | number;

/** A message's position in its group. Each stored message has these fields. */
export interface MessagePosition {
  readonly routeEpoch: number;
  readonly sequence: number;
}

/**
 * Where a read begins. `from` takes precedence over `after`, and `after` over `last`. The read
 * ignores an invalid `after` or `last`, with a warning.
 */
export interface StartOptions {
  /**
   * An offset needs a partition. `{ time }` means the first message whose time stamp is at least
   * this: a date, or milliseconds since 1970-01-01 UTC.
   * @defaultValue `earliest`
   */
  readonly from?: ReadFrom | { readonly time: Date | number } | undefined;
  /**
   * Begin after this message of `group`. A group that has ended begins at sequence 1 again. With a
   * position, the read then gives all its new messages. With a plain sequence, it does so only
   * while the group is below that sequence. A text is a sequence, or a position as `'5:17'`.
   *
   * If the group has not reached a position with a route epoch, the read fails with
   * OFFSET_OUT_OF_RANGE, unless it has `onReset`.
   *
   * With `onReset`, pass a message's `position`, or the text that `onPosition` got. Only these
   * always show a restore. They also continue the read of a `partition`.
   */
  readonly after?: number | string | MessagePosition | undefined;
  /** Begin with the newest messages of `group`, at most so many. */
  readonly last?: number | undefined;
}

/** Checked {@link StartOptions}. */
export type ReadStart =
  | ReadFrom
  | { readonly time: number }
  | { readonly after: MessagePosition }
  | { readonly last: number };

/** A start, and the position that it comes from, if that says more. */
export interface PositionedStart {
  readonly from: ReadStart;
  readonly position?: string | undefined;
}

const POSITION_TEXT = /^(?<routeEpoch>\d+):(?<sequence>\d+)$/;
const count = orDigits(wholeNumber());
const time = accepting<number>('a date, or milliseconds since 1970', (value) => isWhole(value));
const isWhole = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;
const plainSequence = orDigits(
  accepting<number>("a sequence (a whole number from 0 on) or a position such as '7:3'", isWhole),
);
const place = accepting<ReadFrom>(
  'earliest, latest, an offset (a whole number from 0 on) or { time }',
  (value) => value === 'earliest' || value === 'latest' || isWhole(value),
);

export const START_CHECKS: Checks<StartOptions> = {
  from: optional<NonNullable<StartOptions['from']>>((value, field) => {
    if (typeof value !== 'object' || value === null || !('time' in value)) return place(value, field);
    const given = value.time;
    return { time: time(isDate(given) ? given.getTime() : given, `${field}.time`) };
  }),
  after: optional<number | string | MessagePosition>((value, field) => {
    const inText = typeof value === 'string' ? POSITION_TEXT.exec(value)?.groups : undefined;
    if (inText === undefined && typeof value === 'string' && parsePosition(value) !== null) return value;
    if (inText === undefined && typeof value !== 'object') return plainSequence(value, field);
    const { routeEpoch, sequence, position } = inText ?? object(value, field);
    const isOwn = typeof position === 'string' && position.startsWith(`${routeEpoch}:${sequence}:`);
    if (isOwn && parsePosition(position) !== null) return position;
    return {
      routeEpoch: count(routeEpoch, `${field}.routeEpoch`),
      sequence: count(sequence, `${field}.sequence`),
    };
  }),
  last: optional(count),
};

/** Throws INVALID_ARGUMENT for options that don't fit together. */
export function startOf(
  options: StartOptions & { readonly partition?: number | undefined; readonly group?: string | undefined },
): PositionedStart {
  const { from = 'earliest', after, last, partition, group = '' } = options;
  if (typeof from === 'number' && partition === undefined)
    throw invalidArgument('from', 'an offset needs a partition');
  const followsGroup = group !== '' && partition === undefined;
  const position = typeof after === 'string' ? parsePosition(after) : null;
  const isBeginning = position !== null && startAt(position) === 'earliest';
  const fits = {
    after: position?.partition === undefined ? followsGroup || isBeginning : position.partition === partition,
    last: followsGroup,
  };
  let chosen: keyof StartOptions | null = options.from === undefined ? null : 'from';
  for (const name of ['after', 'last'] as const) {
    if (options[name] === undefined) continue;
    if (chosen !== null) throw invalidArgument(name, `"${chosen}" is given too`);
    else if (fits[name]) chosen = name;
    else if (name === 'after' && position?.partition !== undefined)
      throw invalidArgument(name, 'it is a position in another partition');
    else throw invalidArgument(name, 'it needs a group, and no partition');
  }
  if (chosen === 'after' && position !== null) return { from: startAt(position), position: String(after) };
  if (chosen === 'after' && after !== undefined)
    return {
      from: { after: typeof after === 'object' ? after : { routeEpoch: 0, sequence: Number(after) } },
    };
  if (chosen === 'last' && last !== undefined) return { from: { last } };
  return { from: typeof from === 'object' ? { time: Number(from.time) } : from };
}

/** Where a read without notices continues after a position. */
export function startAt({ partition, routeEpoch, passed }: ReadPosition): ReadStart {
  if (partition !== undefined) return passed;
  return passed === 0 ? 'earliest' : { after: { routeEpoch, sequence: passed } };
}

/** True if the start means the first message that retention has left, from some point on. */
export const beginsAtStored = (start: ReadStart): boolean =>
  start === 'earliest' || (typeof start === 'object' && 'time' in start);

type StartFields = Pick<
  FetchRequest,
  'from' | 'offset' | 'routeEpoch' | 'timeMs' | 'afterSequence' | 'lastMessages'
>;

/** `routeEpoch` belongs to an offset. Fields that are 0 are not sent, for older nodes. */
export function startFields(start: ReadStart, routeEpoch: number): StartFields {
  const none = { offset: 0, routeEpoch, timeMs: 0, afterSequence: 0, lastMessages: 0 };
  if (typeof start === 'number') return { ...none, from: FETCH_FROM_OFFSET, offset: start };
  if (start === 'earliest') return { ...none, from: FETCH_FROM_EARLIEST };
  if (start === 'latest') return { ...none, from: FETCH_FROM_LATEST };
  if ('time' in start) return { ...none, from: FETCH_FROM_TIME, timeMs: start.time };
  if ('last' in start) return { ...none, from: FETCH_FROM_LAST_MESSAGES, lastMessages: start.last };
  const { sequence: afterSequence, routeEpoch: epoch } = start.after;
  return { ...none, from: FETCH_FROM_AFTER_SEQUENCE, afterSequence, routeEpoch: epoch };
}
