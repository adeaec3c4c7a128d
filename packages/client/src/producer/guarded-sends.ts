/** An instance of a named producer. */
export interface Guard {
  readonly producerId: number;
  readonly epoch: number;
}

/** A registered symbol, because the producer can come from another copy of this module. */
export const GUARD_SENDS: symbol = Symbol.for('seriatim.guardSends');

/** Makes a producer's sends fail with PRODUCER_FENCED after a newer instance replaces `guard`. */
export const guardSends = (producer: object, guard: Guard): void => Reflect.get(producer, GUARD_SENDS)(guard);
