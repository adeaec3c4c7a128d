import type { TimerChange } from '@seriatim/protocol';

/** Where a timer comes from. */
export interface TimerOrigin {
  /** The subscription whose handler has set it, or {@link PRODUCER}. */
  readonly subscription: number;
  readonly generation: number;
  /**
   * The sequences of the step's messages. The step of a timer that came ahead of its place has
   * `first` 0, and the group's position as `last`. For a producer, both are the sequence of its
   * message; without a message, that of the group's next one.
   */
  readonly first: number;
  readonly last: number;
  /** The subscription had the setting `timersInOrder`. */
  readonly inOrder: boolean;
  /** Other subscriptions get the message, and can remove the pending timer. */
  readonly isShared?: true;
}

/** The owner of a timer that no handler has set. It also owns all timers without an origin. */
export const PRODUCER = 0;

/** The place of a fired timer's message in its group. */
export interface FiredAt {
  readonly sequence: number;
  readonly offset: number;
}

export interface Timer {
  readonly name: string;
  /** Milliseconds since 1970. In a change, 0 removes the timer. */
  readonly due: number;
  /** The fields of a Message, without its group. */
  readonly message: Uint8Array;
  readonly origin?: TimerOrigin | undefined;
  /**
   * A handler's timer stays in the list after it has fired, until its subscription has ended it.
   */
  readonly fired?: FiredAt | undefined;
}

export const ownerOf = ({ origin }: Pick<Timer, 'origin'>): number => origin?.subscription ?? PRODUCER;

export type FiredTimer = Timer & { readonly fired: FiredAt };

export const hasFired = (timer: Timer): timer is FiredTimer => timer.fired !== undefined;

/** True if a reset has cleared a handler's timer, together with the subscription's states. */
export function isCleared({ origin }: Timer, { clearedIn = 0 }: { readonly clearedIn?: number }): boolean {
  return (origin?.generation ?? 0) < clearedIn;
}

/** A change that a producer, a step or the leader asks for. */
export interface WantedChange extends Omit<TimerChange, 'group' | 'timersOnly' | 'shared'> {
  /** Missing for a producer's change. */
  readonly origin?: TimerOrigin | undefined;
  /** It leaves a producer's timer of this name alone. With {@link ALL_NAMES}, it is a cancel. */
  readonly isOwnOnly?: boolean | undefined;
  /** For a producer's change: how many messages of the run come before its own. */
  readonly place?: number | undefined;
}

export const setsSharedTimer = ({ cancel, shared }: Pick<TimerChange, 'cancel' | 'shared'>): boolean =>
  shared === true && !cancel;

/** In place of a name: all timers of the owner. */
export const ALL_NAMES = '';

/** Removes a timer of the origin's subscription, and no other. */
export function removalOf(name: string, origin: TimerOrigin | undefined): WantedChange {
  return { name, cancel: true, afterMs: 0, atMs: 0, message: null, origin, isOwnOnly: true };
}
