/**
 * Limits the bytes that clients were sent but have not taken yet. grpc-js counts responses, not
 * bytes. A stream that nobody reads would hold sixteen responses of up to 4 MiB each.
 */
import type { Clock } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';

/** Most unsent bytes of one stream. A response is larger only if a single message is. */
const STREAM_BYTES_MAX: number = 512 * 1024;
/** Bytes that the responses of a stream may always have, however many streams there are. */
const RESPONSE_BYTES_MIN: number = 16 * 1024;
/**
 * While the memory is used up, a stream ends when a response has waited this long for its client,
 * milliseconds. The time that its bytes need on a slow link is added.
 */
const STALLED_MILLISECONDS = 10_000;
/** The same while twice the limit is in use, so that all streams wait. Nothing is added. */
const STALLED_MILLISECONDS_MIN = 1_000;
const LOOK_MILLISECONDS = 1_000;

/** Time that `bytes` need on the slowest link that a node serves: 256 kbit/s, less overhead. */
export const slowLinkMilliseconds = (bytes: number): number => bytes / 25;

/** What every stream gets from its server. */
export interface StreamControl {
  /** Aborted with the refusal that ends the stream, such as when the node shuts down. */
  readonly controller: AbortController;
  /** See {@link UnsentBytes.open}. The server resets a stalled stream that does not end soon. */
  readonly openOutlet: (onStalled: (refusal: RefusalError) => void) => Outlet;
}

/** The unsent bytes of all streams of a node, and their limit. */
export class UnsentBytes {
  readonly #clock: Clock;
  readonly #bytesMax: number;
  readonly #outlets = new Set<Outlet>();
  #bytes = 0;
  #cancelLook: (() => void) | null = null;

  constructor(clock: Clock, bytesMax: number) {
    this.#clock = clock;
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }
  /** True: the limit is reached, and only streams with few unsent bytes go on. */
  get full(): boolean {
    return this.#bytes >= this.#bytesMax;
  }
  /**
   * Most unsent bytes of each stream. Clients that do not read must not stop those that do, so each
   * stream keeps a little when the memory is full. Many streams with one large message each can
   * reach twice the limit. Only then do all streams stop.
   */
  get share(): number {
    if (this.#bytes >= 2 * this.#bytesMax) return 0;
    if (this.full) return RESPONSE_BYTES_MIN;
    const part = this.#bytesMax / Math.max(1, this.#outlets.size);
    return Math.min(STREAM_BYTES_MAX, Math.max(RESPONSE_BYTES_MIN, part));
  }

  /**
   * Opens the outlet of one stream. `onStalled` must end the stream. Call {@link Outlet.close} in
   * every case. `patience` is how long its client may take nothing, milliseconds.
   */
  open(onStalled: (refusal: RefusalError) => void, patience: number = STALLED_MILLISECONDS): Outlet {
    const outlet = new Outlet(this, this.#clock, onStalled, patience);
    this.#outlets.add(outlet);
    return outlet;
  }

  /** An outlet's bytes have changed. */
  changed(bytes: number): void {
    const before = this.share;
    const wasFull = this.full;
    this.#bytes += bytes;
    if (this.full) this.#endStalledLater();
    if (wasFull && this.share > before) for (const outlet of this.#outlets) outlet.look();
  }

  closed(outlet: Outlet): void {
    this.#outlets.delete(outlet);
  }

  #endStalledLater(): void {
    this.#cancelLook ??= this.#clock.after(LOOK_MILLISECONDS, () => {
      this.#cancelLook = null;
      if (!this.full) return;
      this.#endStalled();
      this.#endStalledLater();
    });
  }

  #endStalled(): void {
    const outlets = [...this.#outlets].sort((one, other) => one.patience - other.patience);
    const isStuck = this.share === 0;
    // An outlet may close in a later turn.
    let left = this.#bytes;
    for (const outlet of outlets) {
      // A patient stream is ended early only if the others can't go on without that.
      const isEarly = isStuck && (outlet.patience <= STALLED_MILLISECONDS || left >= 2 * this.#bytesMax);
      const { bytes, patience } = outlet;
      const milliseconds = isEarly ? STALLED_MILLISECONDS_MIN : patience + slowLinkMilliseconds(bytes);
      if (outlet.endIfStalled(Math.round(milliseconds))) left -= bytes;
    }
  }
}

/** What one stream has unsent. */
export class Outlet {
  /** How long its client may take nothing while the memory is used up, milliseconds. */
  readonly patience: number;
  readonly #all: UnsentBytes;
  readonly #clock: Clock;
  readonly #onStalled: (refusal: RefusalError) => void;
  /**
   * When each unsent response was written, the oldest first. The keys are the functions that
   * {@link add} returned.
   */
  readonly #unsent = new Map<() => void, number>();
  #bytes = 0;
  /**
   * Most bytes that this stream may have unsent by its own record. It starts small and doubles with
   * each response that the client takes, so that a client that never reads costs little.
   */
  #earned: number = RESPONSE_BYTES_MIN;
  #waiting: { readonly below: () => boolean; readonly resolve: () => void } | null = null;
  #closed = false;

  constructor(all: UnsentBytes, clock: Clock, onStalled: (refusal: RefusalError) => void, patience: number) {
    this.patience = patience;
    this.#all = all;
    this.#clock = clock;
    this.#onStalled = onStalled;
  }

  get bytes(): number {
    return this.#bytes;
  }
  /** Most bytes of the next response. */
  get responseBytesMax(): number {
    return Math.max(RESPONSE_BYTES_MIN, this.#share);
  }
  /** True: a response written now would only wait. */
  get full(): boolean {
    return this.#bytes >= this.#share;
  }
  get #share(): number {
    return Math.min(this.#earned, this.#all.share);
  }

  /** Counts a response that is written now. Call the returned function when it has left. */
  add(bytes: number): () => void {
    const sent = (): void => {
      if (!this.#unsent.delete(sent)) return;
      this.#earned = Math.min(2 * this.#earned, STREAM_BYTES_MAX);
      this.#change(-bytes);
      this.look();
    };
    if (this.#closed) return sent;
    this.#unsent.set(sent, this.#clock.now());
    this.#change(bytes);
    return sent;
  }

  /** Resolves when the stream is not {@link full}, or closed. */
  writable(): Promise<void> {
    return this.#until(() => !this.full);
  }

  /** Resolves when everything has left, or the stream is closed. */
  empty(): Promise<void> {
    return this.#until(() => this.#bytes === 0);
  }

  /** The stream is over: what was unsent goes with it. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#unsent.clear();
    this.#all.closed(this);
    this.#all.changed(-this.#bytes);
    this.look();
  }

  /** Ends the wait of {@link writable} or {@link empty} if there is no more reason for it. */
  look(): void {
    const waiting = this.#waiting;
    if (waiting === null || !(this.#closed || waiting.below())) return;
    this.#waiting = null;
    waiting.resolve();
  }

  /** Returns true if it has ended the stream. */
  endIfStalled(milliseconds: number): boolean {
    const [oldest] = this.#unsent.values();
    if (oldest === undefined || this.#clock.now() - oldest < milliseconds) return false;
    const message = `the client has not taken ${this.#bytes} bytes, the oldest of them for ${milliseconds} ms, and other streams need the memory; open the stream again when it can read`;
    this.#onStalled(new RefusalError('OVERLOADED', message));
    return true;
  }

  #change(bytes: number): void {
    this.#bytes += bytes;
    this.#all.changed(bytes);
  }

  #until(below: () => boolean): Promise<void> {
    if (this.#closed || below()) return Promise.resolve();
    return new Promise((resolve) => {
      this.#waiting = { below, resolve };
    });
  }
}
