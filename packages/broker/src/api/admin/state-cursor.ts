/**
 * The place that a list of states has reached. The client keeps it, so any node can continue.
 *
 * A list walks the group numbers of one partition after the other. A group that moves meanwhile
 * could come twice or never, so a move ends the list. Nodes of 0.2.0 read and write these cursors
 * too. They list the groups that have moved in a second round.
 */
import { RefusalError } from '@seriatim/protocol';
import type { TopicId } from '../../contracts/cluster.ts';
import type { MetaState } from '../../meta/state.ts';

type Meta = Pick<MetaState, 'moves' | 'operations' | 'routeEpochMax'>;

export interface StateCursor {
  readonly subscription: number;
  /** The list leaves out a moved group with a higher route epoch. */
  readonly routeEpoch: number;
  /** No operation with a lower id has moved a group during the list. 0: any may have. */
  readonly operation: number;
  /** 1, or 2 from a node of 0.2.0. */
  readonly round: number;
  readonly partition: number;
  /** The next group number in that partition. */
  readonly from: number;
}

const FIELDS = ['subscription', 'routeEpoch', 'operation', 'round', 'partition', 'from'] as const;
const CURSOR = /^(\d{1,15}-){3}[12](-\d{1,15}){2}$/;

/** The beginning of a list. `meta` may be behind: that only makes more moves count. */
export function firstCursor(meta: Meta, topic: TopicId, subscription: number): StateCursor {
  const running = meta.moves(topic);
  return {
    subscription,
    routeEpoch: Math.min(meta.routeEpochMax, ...running.map(({ routeEpoch }) => routeEpoch - 1)),
    operation: running.length > 0 ? 0 : lastOperation(meta) + 1,
    round: 1,
    partition: 0,
    from: 0,
  };
}

/**
 * The cursor past all operations so far, or null if a group may have moved during the list. `meta`
 * must be up to date.
 */
export function unlessMoved(meta: Meta, topic: TopicId, cursor: StateCursor): StateCursor | null {
  const later = meta.operations().filter(({ id }) => id >= cursor.operation);
  const last = lastOperation(meta);
  // Operation ids have no gaps, but the cluster keeps only the last operations that have ended.
  const someAreForgotten = later.length <= last - cursor.operation;
  const hasMoved = later.some((one) => one.kind === 'moveGroups' && one.topic === topic);
  return someAreForgotten || hasMoved || cursor.round === 2 ? null : { ...cursor, operation: last + 1 };
}

export const writeCursor = (cursor: StateCursor): string => FIELDS.map((field) => cursor[field]).join('-');

/** Throws INVALID_REQUEST for a text that {@link writeCursor} can't have written. */
export function readCursor(text: string): StateCursor {
  if (!CURSOR.test(text))
    throw new RefusalError('INVALID_REQUEST', 'cursor must be empty, or the next_cursor of a response');
  const numbers = text.split('-').map(Number);
  const entries = FIELDS.map((field, at) => [field, numbers[at]]);
  return Object.fromEntries(entries) as Record<keyof StateCursor, number>;
}

const lastOperation = (meta: Meta): number =>
  meta.operations().reduce((last, { id }) => Math.max(last, id), 0);
