import type { ClientClock } from '../contracts/ports.ts';
import type { StoredMessage } from '../contracts/record.ts';
import { RecentMap } from '../runtime/recent-map.ts';

/** How long a call waits for a worker that has its method. */
const WAIT_MILLISECONDS = 5 * 60_000;
/** After a refusal, the key's unknown calls don't wait until this time has passed without one. */
const NO_WAIT_MILLISECONDS = 60 * 60_000;
const PAUSE_MILLISECONDS_MIN = 100;
const PAUSE_MILLISECONDS_MAX = 2_000;
/** Beyond this many waiting keys, a wait begins to count when another one is over. */
const KEYS_MAX = 100_000;

/**
 * Decides how long calls of methods that this worker lacks wait for a newer worker. It uses only
 * the monotonic clock, so neither a backlog nor a wrong time of day shortens a wait.
 */
export class UnknownCalls {
  readonly #clock: ClientClock;
  /** By key, oldest first. An entry stays if another worker handles its message. */
  readonly #waits = new Map<string, { readonly messageId: string | undefined; readonly since: number }>();
  readonly #refusedAt = new RecentMap<number>();

  constructor(clock: ClientClock) {
    this.#clock = clock;
  }

  /** Gives the milliseconds until the next delivery, or null if the call must be refused. */
  pauseFor(message: StoredMessage): number | null {
    const { group } = message;
    const now = this.#clock.now();
    const waited = now - this.#firstSight(message, now);
    const sinceRefusal = now - (this.#refusedAt.get(group) ?? Number.NEGATIVE_INFINITY);
    if (waited < WAIT_MILLISECONDS && sinceRefusal >= NO_WAIT_MILLISECONDS)
      return spread(Math.min(PAUSE_MILLISECONDS_MIN + waited / 10, PAUSE_MILLISECONDS_MAX), this.#clock);
    this.#waits.delete(group);
    this.#refusedAt.set(group, now);
    return null;
  }

  #firstSight({ group, messageId }: StoredMessage, now: number): number {
    const wait = this.#waits.get(group);
    if (wait !== undefined && wait.messageId === messageId) return wait.since;
    this.#waits.delete(group);
    for (const [key, { since }] of this.#waits) {
      if (now - since < 2 * WAIT_MILLISECONDS) break;
      this.#waits.delete(key);
    }
    if (this.#waits.size < KEYS_MAX) this.#waits.set(group, { messageId, since: now });
    return now;
  }
}

/** Workers get groups in turn. With equal pauses, a key could meet the same worker each time. */
export const spread = (milliseconds: number, clock: ClientClock): number =>
  Math.ceil(milliseconds * (1 - clock.random() / 2));
