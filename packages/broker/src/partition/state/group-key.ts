/**
 * The two ways in which a partition identifies a group, and the conversions between them.
 *
 * |                          | {@link GroupNumber} | {@link GroupKey}      |
 * |--------------------------|---------------------|-----------------------|
 * | a group                  | 0, 1, 2, …          | 1, 2, 3, …            |
 * | messages without a group | {@link NO_GROUP}    | {@link UNGROUPED_KEY} |
 * | nothing was found        | {@link NO_GROUP}    | {@link NO_KEY}        |
 *
 * Both are plain numbers at run time. Cast to them only where a value is born, as in a decoder or
 * in the allocation of a new number, or where it is read from an array.
 */

declare const brand: unique symbol;

/** Identifies a group in the tables of its partition. The leader allocates it. */
export type GroupNumber = number & { readonly [brand]: 'GroupNumber' };

/**
 * Identifies messages that are delivered in order: those of one group, or all those without a
 * group. Subscriptions and readers use keys, because they serve both kinds alike.
 */
export type GroupKey = number & { readonly [brand]: 'GroupKey' };

/** The lowest number that a group can have. */
export const FIRST_GROUP = 0 as GroupNumber;

/** In place of a number: the messages have no group, or the group was not found. */
export const NO_GROUP = -1 as GroupNumber;

/** The key of all messages without a group. */
export const UNGROUPED_KEY = 0 as GroupKey;

/** In place of a key: nothing was found, or a queue is empty. It is lower than every key. */
export const NO_KEY = -1 as GroupKey;

/** In place of a key in a read: it asks for all messages. */
export const EVERY_GROUP = -1 as GroupKey;

/** In place of a key in a kept action: the group has ended, and a new one may have its key. */
export const ENDED = -1 as GroupKey;

/** {@link NO_GROUP} gives {@link UNGROUPED_KEY}. */
export function keyOfGroup(group: GroupNumber): GroupKey {
  return (group + 1) as GroupKey;
}

/** {@link UNGROUPED_KEY} gives {@link NO_GROUP}. */
export function groupOfKey(key: GroupKey): GroupNumber {
  return (key - 1) as GroupNumber;
}

/** The next higher number, for allocating numbers and for the end of a range of numbers. */
export function numberAfter(group: GroupNumber): GroupNumber {
  return (group + 1) as GroupNumber;
}
