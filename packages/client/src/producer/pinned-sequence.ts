import type { GroupPosition } from './lane-opener.ts';

export type PinnedPosition = Omit<GroupPosition, 'lastGroupSequence'>;

/** A registered symbol, because the producer can come from another copy of this module. */
export const PIN_SEQUENCE: symbol = Symbol.for('seriatim.pinSequence');

/**
 * Makes a named producer's next send to a group follow `position`, without asking the broker. If
 * the broker has another position, the send fails with WRITER_UNKNOWN or SEQUENCE_GAP. Send in the
 * same turn of the event loop, and fence older epochs in the topic first.
 *
 * Returns false if the producer has no identity, or an earlier send to the group is under way.
 */
export const pinSequence = (producer: object, topic: string, position: PinnedPosition): boolean =>
  Reflect.get(producer, PIN_SEQUENCE)(topic, position);
