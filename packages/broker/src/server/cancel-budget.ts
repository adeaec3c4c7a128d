/** What the client port does about clients that cancel many calls. */
import { constants, type Http2Session, type ServerHttp2Stream } from 'node:http2';
import type { Clock } from '@seriatim/multiraft';

/**
 * nghttp2 breaks a connection with all its calls after 1,000 resets, plus 33 for each second. These
 * options of an HTTP/2 server raise that limit. Node ignores them before version 22.10.
 */
export const RESET_OPTIONS = { streamResetBurst: 10_000, streamResetRate: 1_000 } as const;
const [MAJOR = 0, MINOR = 0] = process.versions.node.split('.').map(Number);
/** Our limit comes first. It leaves a margin for resets of finished calls, which we don't see. */
export const CANCELS_MAX = 900;
export const CANCELS_PER_SECOND: number = MAJOR > 22 || (MAJOR === 22 && MINOR >= 10) ? 100 : 33;
/** A retired connection is closed when it has no calls, but not before this time, milliseconds. */
const RETIRED_MILLISECONDS = 1_000;
/** An address floods the node if two of its connections are retired within this time. */
const FLOOD_MILLISECONDS = 1_000;
/** Its new connections then begin only this far apart, milliseconds. */
const PAUSE_MILLISECONDS = 250;
/**
 * No connection waits longer than this. Other clients may share the address, and they give up after
 * a second.
 */
const WAIT_MILLISECONDS_MAX = 500;
/** How long an address is remembered, milliseconds. */
const REMEMBER_MILLISECONDS = 10_000;

/**
 * Counts the cancelled calls of one connection, and retires it when they are too many. A retired
 * connection gets GOAWAY without an error: its open calls go on, and the client makes new ones on
 * another connection. nghttp2 no longer limits its resets.
 */
export class CancelBudget {
  readonly #session: Http2Session;
  readonly #clock: Clock;
  readonly #onUsedUp: () => void;
  #used = 0;
  #usedAt = 0;
  /** Id of the last call that the connection takes; null until it is retired. */
  #lastStream: number | null = null;

  constructor(session: Http2Session, clock: Clock, onUsedUp: () => void) {
    this.#session = session;
    this.#clock = clock;
    this.#onUsedUp = onUsedUp;
  }

  /** Watches a new call. Returns false if it came too late: the client will make it again. */
  takes(stream: ServerHttp2Stream): boolean {
    if (this.#lastStream !== null) return (stream.id ?? 0) <= this.#lastStream;
    // Node reports this while it reads the packet, so GOAWAY comes before nghttp2's own limit.
    stream.once('close', () => wasReset(stream) && this.count());
    return true;
  }

  retire(): void {
    const session = this.#session;
    if (this.#lastStream !== null || session.destroyed) return;
    this.#lastStream = session.state.lastProcStreamID ?? 0;
    session.goaway(constants.NGHTTP2_NO_ERROR, this.#lastStream);
    // Node 20 hangs if a session is destroyed while it reports a closed stream.
    this.#clock.after(RETIRED_MILLISECONDS, () => session.close());
  }

  /** Counts a call that the client has reset, or is likely to. */
  count(): void {
    if (this.#lastStream !== null || this.#session.destroyed) return;
    const now = this.#clock.now();
    this.#used = Math.max(0, this.#used - ((now - this.#usedAt) * CANCELS_PER_SECOND) / 1_000) + 1;
    this.#usedAt = now;
    if (this.#used <= CANCELS_MAX) return;
    this.retire();
    this.#onUsedUp();
  }
}

/**
 * True if the client has reset a call. It may use any code, even that of success. `aborted` then
 * shows that the answer was not complete.
 */
const wasReset = ({ aborted, rstCode }: ServerHttp2Stream): boolean =>
  aborted || rstCode !== constants.NGHTTP2_NO_ERROR;

/** Slows the new connections of addresses that use up one {@link CancelBudget} after another. */
export class FloodingAddresses {
  readonly #clock: Clock;
  /** The one that was retired longest ago is first. `next` is null unless the address floods. */
  readonly #addresses = new Map<string, { readonly retiredAt: number; next: number | null }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** A connection of this address has used up its budget. */
  retired(address: string): void {
    const now = this.#forgetOld();
    const known = this.#addresses.get(address);
    const floods = known !== undefined && now - known.retiredAt < FLOOD_MILLISECONDS;
    this.#addresses.delete(address);
    this.#addresses.set(address, { retiredAt: now, next: known?.next ?? (floods ? now : null) });
  }

  /** Returns how long a new connection must wait, milliseconds. */
  nextTurn(address: string): number {
    const now = this.#forgetOld();
    const known = this.#addresses.get(address);
    if (known === undefined || known.next === null) return 0;
    known.next = Math.min(Math.max(known.next + PAUSE_MILLISECONDS, now), now + WAIT_MILLISECONDS_MAX);
    return known.next - now;
  }

  /** Returns the time. */
  #forgetOld(): number {
    const now = this.#clock.now();
    for (const [address, { retiredAt }] of this.#addresses) {
      if (now - retiredAt < REMEMBER_MILLISECONDS) break;
      this.#addresses.delete(address);
    }
    return now;
  }
}
