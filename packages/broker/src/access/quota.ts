import type { Clock } from '@seriatim/multiraft';
import { type IdentityLimits, protoName, RefusalError } from '@seriatim/protocol';
import type { Identity } from './identity.ts';

/** Nobody knows when a connection or call will end, so the client is told to wait this long. */
const RETRY_MILLISECONDS = 100;

/** Things that an identity holds for a while. */
export type Held = 'connections' | 'streams' | 'requestsInFlight';
/** Things that an identity uses up. */
type Spent = Exclude<keyof IdentityLimits, Held>;

/** What one identity uses on this node. */
export class Quota {
  readonly held: Record<Held, number> = { connections: 0, streams: 0, requestsInFlight: 0 };
  readonly spent: Readonly<Record<Spent, TokenBucket>>;
  readonly fetched: TokenBucket;
  /** When the sends of its last step are paid for; monotonic milliseconds. */
  stepsPaidAt = 0;
  readonly #identity: Identity;

  constructor(clock: Clock, identity: Identity) {
    const { limits } = identity;
    this.#identity = identity;
    this.spent = {
      requestsPerSecond: new TokenBucket(clock, limits.requestsPerSecond),
      messagesPerSecond: new TokenBucket(clock, limits.messagesPerSecond),
      bytesPerSecond: new TokenBucket(clock, limits.bytesPerSecond),
    };
    this.fetched = new TokenBucket(clock, limits.bytesPerSecond);
  }

  /** The refusal LIMIT_EXCEEDED if the identity may not use more of this now; otherwise null. */
  refusal(name: keyof IdentityLimits): RefusalError | null {
    const allowed = this.#identity.limits[name];
    if (allowed === 0) return null;
    const retryAfterMs = this.#waitFor(name, allowed);
    if (retryAfterMs === 0) return null;
    const limit = { name: protoName(name), retryAfterMs };
    const message = `"${this.#identity.name}" has reached its limit ${limit.name} (${allowed} on each node); try again in ${retryAfterMs} ms`;
    return new RefusalError('LIMIT_EXCEEDED', message, { reached: limit });
  }

  #waitFor(name: keyof IdentityLimits, allowed: number): number {
    if (name in this.spent) return this.spent[name as Spent].waitMilliseconds;
    return this.held[name as Held] < allowed ? 0 : RETRY_MILLISECONDS;
  }
}

/**
 * Keeps a rate, with a burst of one second. It may go into debt. So a request that is larger than
 * the burst passes, and the next one waits longer.
 */
export class TokenBucket {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #perSecond: number;
  /** When the debt is paid. */
  #freeAt = Number.NEGATIVE_INFINITY;

  /** `perSecond` 0: no limit. */
  constructor(clock: Pick<Clock, 'now'>, perSecond: number) {
    this.#clock = clock;
    this.#perSecond = perSecond;
  }

  get waitMilliseconds(): number {
    return Math.max(0, Math.ceil(this.#freeAt - this.#clock.now()));
  }

  /** A negative amount gives something back. */
  spend(amount: number): void {
    if (this.#perSecond === 0) return;
    this.#freeAt = Math.max(this.#freeAt, this.#clock.now() - 1_000) + (amount * 1_000) / this.#perSecond;
  }
}
