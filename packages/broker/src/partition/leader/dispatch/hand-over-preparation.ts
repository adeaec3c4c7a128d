import type { Term } from '../term/term.ts';
import type { SubscriptionDispatcher } from './subscription-dispatcher.ts';

/** How long holders get to settle their messages. After that, they resume at the new leader. */
const DRAIN_MILLISECONDS_MAX = 100;
/** How long the accepted settlements get to be committed. After that, their outcome is unknown. */
const COMMIT_MILLISECONDS_MAX = 400;

/**
 * - `serving`: No hand-over is planned.
 * - `draining`: The leader delivers nothing, and still takes settlements.
 * - `sealed`: Further settlements wait, and no lease expires. So the old leader can answer all that
 *   it has accepted, and a consumer knows exactly what it must send to the new leader.
 */
export type HandOverPhase = 'serving' | 'draining' | 'sealed';

type Dispatcher = Pick<SubscriptionDispatcher, 'groups' | 'owesAnswers' | 'progress' | 'wake'>;

/** What each dispatcher must reach, and what follows then. */
interface Wait {
  readonly isDone: (dispatcher: Dispatcher) => boolean;
  readonly next: () => void;
}

/** Brings the dispatchers of a partition to rest before a planned change of leader. */
export class HandOverPreparation {
  readonly #term: Pick<Term, 'after'>;
  readonly #dispatchers: ReadonlyMap<unknown, Dispatcher>;
  #phase: HandOverPhase = 'serving';
  #wait: Wait | null = null;
  #cancelTimer: () => void = () => {};

  /** The owner keeps `dispatchers` up to date. */
  constructor(term: Pick<Term, 'after'>, dispatchers: ReadonlyMap<unknown, Dispatcher>) {
    this.#term = term;
    this.#dispatchers = dispatchers;
  }

  get phase(): HandOverPhase {
    return this.#phase;
  }

  /** Calls `ready` in a later turn, when the leadership can move. */
  begin(ready: () => void): void {
    this.#phase = 'draining';
    const next = (): void => this.#seal(ready);
    this.#waitFor({ isDone: ({ groups }) => groups.leases.size === 0, next }, DRAIN_MILLISECONDS_MAX);
  }

  /** Call it when a dispatcher might have come to rest. The next step follows in a later turn. */
  review(): void {
    const wait = this.#wait;
    if (wait === null) return;
    for (const dispatcher of this.#dispatchers.values()) if (!wait.isDone(dispatcher)) return;
    this.#stopWaiting();
    this.#cancelTimer = this.#term.after(0, wait.next);
  }

  /** Call it when the hand-over is done or given up. The remaining dispatchers continue. */
  end(): void {
    this.#stopWaiting();
    this.#phase = 'serving';
    for (const dispatcher of this.#dispatchers.values()) dispatcher.wake();
  }

  #seal(ready: () => void): void {
    this.#phase = 'sealed';
    for (const { progress } of this.#dispatchers.values()) progress.flushAll();
    this.#waitFor({ isDone: ({ owesAnswers }) => !owesAnswers, next: ready }, COMMIT_MILLISECONDS_MAX);
  }

  /** Takes the next step when all dispatchers are done, or after `milliseconds`. */
  #waitFor(wait: Wait, milliseconds: number): void {
    this.#wait = wait;
    this.#cancelTimer = this.#term.after(milliseconds, () => {
      this.#wait = null;
      wait.next();
    });
    this.review();
  }

  #stopWaiting(): void {
    this.#cancelTimer();
    this.#wait = null;
  }
}
