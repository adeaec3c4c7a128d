import type { ConsumedMessage } from '../contracts/consumed-message.ts';
import type { ClientClock } from '../contracts/ports.ts';
import { Postpone } from '../contracts/postpone.ts';
import type { StoredMessage } from '../contracts/record.ts';
import { RecentMap } from '../runtime/recent-map.ts';

/** How long a message waits for a newer worker. */
const WAIT_MILLISECONDS = 5 * 60_000;
/** A key's vain waits are forgotten when it has had no message to give up on for this long. */
const NO_WAIT_MILLISECONDS = 60 * 60_000;
/** After this many, a key waits for nothing. So one typo harms no deploy, and many don't add up. */
const VAIN_WAITS_MAX = 2;
const PAUSE_MILLISECONDS_MIN = 100;
const PAUSE_MILLISECONDS_MAX = 5_000;
/** Beyond this many waiting keys, a wait begins to count when another one is over. */
const KEYS_MAX = 100_000;

/**
 * Lets a message wait for a newer worker, which may know its method or its state. It uses only
 * the monotonic clock, so neither a backlog nor a wrong time of day shortens a wait.
 */
export class DeployWaits {
  readonly #clock: ClientClock;
  /** By key, oldest first. An entry stays if another worker handles its message. */
  readonly #waits = new Map<string, { readonly messageId: string | undefined; readonly since: number }>();
  /** By key: what it has waited for in vain, and when this worker last gave up. */
  readonly #vainWaits = new RecentMap<{ readonly needs: readonly string[]; readonly at: number }>();

  constructor(clock: ClientClock) {
    this.#clock = clock;
  }

  /** Throws `Postpone`, or returns if the wait is over. `need` names what this worker lacks. */
  postponeUnlessOver(message: ConsumedMessage, need: string, reason: string): void {
    const { group, attempt } = message;
    const now = this.#clock.now();
    const waited = now - this.#firstSight(message, now);
    const vain = this.#vainWaits.get(group);
    const needs = vain !== undefined && now - vain.at < NO_WAIT_MILLISECONDS ? vain.needs : [];
    const mayWait = !needs.includes(need) && needs.length < VAIN_WAITS_MAX;
    if (mayWait && waited < WAIT_MILLISECONDS) {
      const pause = Math.min(PAUSE_MILLISECONDS_MIN + waited / 10, PAUSE_MILLISECONDS_MAX);
      throw new Postpone(spread(pause, this.#clock), reason, { keepFailures: attempt > 1 });
    }
    this.#waits.delete(group);
    this.#vainWaits.set(group, { needs: mayWait ? [...needs, need] : needs, at: now });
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
