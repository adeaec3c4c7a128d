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
  nested,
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

/** Where a read begins. Give at most one of these options. */
export interface StartOptions {
  /**
   * An offset needs a partition. `{ time }` means the first message whose time stamp is at least
   * this: a date, or milliseconds since 1970-01-01 UTC.
   * @defaultValue `earliest`
   */
  readonly from?: ReadFrom | { readonly time: Date | number } | undefined;
  /**
   * Begin after a message of `group` or of `partition`. Pass its `position`, or a text that
   * `onPosition` got. If the stored messages don't continue that position, the read gets a reset.
   *
   * For a group, a message, a sequence and a text such as `'5:17'` work too. With the last two, the
   * node can't always tell that the group was restored, or has ended and begun again.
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
const atTime = nested<{ readonly time: number }>({
  time: (value, field) => time(isDate(value) ? value.getTime() : value, field),
});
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
    return atTime(value, field);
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
      throw invalidArgument(
        name,
        `it is a position in a partition, so it needs partition: ${position.partition}`,
      );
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

/** The start that a position stands for. */
function startAt({ partition, routeEpoch, passed }: ReadPosition): ReadStart {
  if (partition !== undefined) return passed;
  return passed === 0 ? 'earliest' : { after: { routeEpoch, sequence: passed } };
}

/** True if the start means the first message that retention has left, from some point on. */
export function beginsAtStored(start: ReadStart): boolean {
  if (typeof start !== 'object') return start === 'earliest';
  if ('time' in start) return true;
  return 'last' in start ? start.last > 0 : start.after.sequence === 0;
}

type StartFields = Pick<
  FetchRequest,
  'from' | 'offset' | 'routeEpoch' | 'timeMs' | 'afterSequence' | 'lastMessages'
>;

export function startFields(start: ReadStart): StartFields {
  const none = { offset: 0, routeEpoch: 0, timeMs: 0, afterSequence: 0, lastMessages: 0 };
  if (typeof start === 'number') return { ...none, from: FETCH_FROM_OFFSET, offset: start };
  if (start === 'earliest') return { ...none, from: FETCH_FROM_EARLIEST };
  if (start === 'latest') return { ...none, from: FETCH_FROM_LATEST };
  if ('time' in start) return { ...none, from: FETCH_FROM_TIME, timeMs: start.time };
  if ('last' in start) return { ...none, from: FETCH_FROM_LAST_MESSAGES, lastMessages: start.last };
  const { sequence: afterSequence, routeEpoch: epoch } = start.after;
  return { ...none, from: FETCH_FROM_AFTER_SEQUENCE, afterSequence, routeEpoch: epoch };
}
