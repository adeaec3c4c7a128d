/** An instance of a named producer. */
export interface Guard {
  readonly producerId: number;
  readonly epoch: number;
}

/** The feature level from which a request can have a guard. */
export const GUARDS_LEVEL = 10;

/** A registered symbol, because the producer can come from another copy of this module. */
export const GUARD_SENDS: symbol = Symbol.for('seriatim.guardSends');

/**
 * Makes a producer's sends fail with PRODUCER_FENCED after a newer instance has replaced `guard`.
 * It has no effect on an identity that the producer got below {@link GUARDS_LEVEL}.
 */
export const guardSends = (producer: object, guard: Guard): void => Reflect.get(producer, GUARD_SENDS)(guard);
