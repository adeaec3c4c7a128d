import type { Clock } from '@seriatim/multiraft';
import type { SubscriptionDispatcher } from './subscription-dispatcher.ts';

/** How long holders get to settle their messages. After that, they resume at the new leader. */
const DRAIN_MILLISECONDS_MAX = 100;
/** How long the accepted settlements get to be committed. After that, their outcome is unknown. */
const COMMIT_MILLISECONDS_MAX = 400;
const LOOK_MILLISECONDS = 2;

/**
 * - `serving`: No hand-over is planned.
 * - `draining`: The leader delivers nothing, and still takes settlements.
 * - `sealed`: Further settlements wait, and no lease expires. So the old leader can answer all that
 *   it has accepted, and a consumer knows exactly what it must send to the new leader.
 */
export type HandOverPhase = 'serving' | 'draining' | 'sealed';

type Dispatcher = Pick<SubscriptionDispatcher, 'groups' | 'hasAnsweredAll' | 'progress' | 'wake'>;

/** Brings the dispatchers of a partition to rest before a planned change of leader. */
export class HandOverPreparation {
  readonly #clock: Clock;
  readonly #dispatchers: () => readonly Dispatcher[];
  #phase: HandOverPhase = 'serving';
  #cancelLook: () => void = () => {};

  constructor(clock: Clock, dispatchers: () => readonly Dispatcher[]) {
    this.#clock = clock;
    this.#dispatchers = dispatchers;
  }

  get phase(): HandOverPhase {
    return this.#phase;
  }

  /** Calls `ready` in a later turn, when the leadership can move. */
  begin(ready: () => void): void {
    this.#phase = 'draining';
    this.#waitUntil(
      ({ groups }) => groups.leases.size === 0,
      DRAIN_MILLISECONDS_MAX,
      () => this.#seal(ready),
    );
  }

  /** Call it when the hand-over is done or given up. The remaining dispatchers continue. */
  end(): void {
    this.#cancelLook();
    this.#phase = 'serving';
    for (const dispatcher of this.#dispatchers()) dispatcher.wake();
  }

  #seal(ready: () => void): void {
    this.#phase = 'sealed';
    for (const { progress } of this.#dispatchers()) progress.flushAll();
    this.#waitUntil(({ hasAnsweredAll }) => hasAnsweredAll, COMMIT_MILLISECONDS_MAX, ready);
  }

  /** Calls `next` when all dispatchers are done, or after `milliseconds`. */
  #waitUntil(isDone: (dispatcher: Dispatcher) => boolean, milliseconds: number, next: () => void): void {
    const end = this.#clock.now() + milliseconds;
    const look = (): void => {
      if (this.#dispatchers().every(isDone) || this.#clock.now() >= end) next();
      else this.#cancelLook = this.#clock.after(LOOK_MILLISECONDS, look);
    };
    this.#cancelLook = this.#clock.after(0, look);
  }
}
