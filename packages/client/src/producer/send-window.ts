/** Limits for the bytes in flight that adapt to the speed of the network. */
import type { BrokerConnection } from '../contracts/ports.ts';
import type { BuiltRequest } from './request-builder.ts';

/** A producer may always have this many bytes in flight, and one more request. */
const WINDOW_BYTES_MIN = 256 * 1024;
/** A request is quick if it takes less than this part of an attempt's timeout. */
const QUICK_PART = 4;
/** Smaller requests are no uploads. Their quick answers say nothing about the speed of a link. */
const UPLOAD_BYTES = 16 * 1024;
/** A call can overtake a request that began less than this long ago. */
const OVERTAKE_MILLISECONDS = 50;

export const isQuick = (milliseconds: number, attemptTimeoutMilliseconds: number): boolean =>
  milliseconds < attemptTimeoutMilliseconds / QUICK_PART;

/**
 * How many bytes may be in flight. Requests share the link. On a slow one, too many would all reach
 * their timeout and begin again, and none would ever arrive.
 */
export class SendWindow {
  readonly #timeoutMilliseconds: number;
  #bytes = WINDOW_BYTES_MIN;

  constructor(attemptTimeoutMilliseconds: number) {
    this.#timeoutMilliseconds = attemptTimeoutMilliseconds;
  }

  isFull(bytesInFlight: number): boolean {
    return bytesInFlight >= this.#bytes;
  }

  /** A request has ended after `milliseconds`. `bytesInFlight` includes it. */
  ended(bytesInFlight: number, milliseconds: number, answered: boolean): void {
    if (!isQuick(milliseconds, this.#timeoutMilliseconds))
      this.#bytes = Math.max(WINDOW_BYTES_MIN, this.#bytes / 2);
    else if (answered) this.#bytes = Math.max(this.#bytes, 2 * bytesInFlight);
  }
}

/**
 * The large requests to one node. Node.js hands each request to the socket as a whole, so every later
 * call waits until it has arrived. A request that has arrived and waits for a quorum delays nothing.
 */
export class Uploads {
  readonly #connection: BrokerConnection;
  readonly #timeoutMilliseconds: number;
  readonly #window: SendWindow;
  /** The requests in flight that may not have arrived yet, and when each began. */
  readonly #unconfirmed = new Map<BuiltRequest, number>();
  #bytesInFlight = 0;
  #isConfirming = false;

  constructor(connection: BrokerConnection, attemptTimeoutMilliseconds: number) {
    this.#connection = connection;
    this.#timeoutMilliseconds = attemptTimeoutMilliseconds;
    this.#window = new SendWindow(attemptTimeoutMilliseconds);
  }

  /** True if a further large request would make later calls wait too long. */
  get isLinkFull(): boolean {
    let unconfirmedBytes = 0;
    for (const { bytes } of this.#unconfirmed.keys()) unconfirmedBytes += bytes.length;
    return this.#window.isFull(unconfirmedBytes);
  }

  isOnItsWay(request: BuiltRequest): boolean {
    return this.#unconfirmed.has(request);
  }

  began(request: BuiltRequest, now: number): void {
    if (request.bytes.length < UPLOAD_BYTES) return;
    this.#bytesInFlight += request.bytes.length;
    this.#unconfirmed.set(request, now);
  }

  ended(request: BuiltRequest, milliseconds: number, answered: boolean): void {
    if (request.bytes.length < UPLOAD_BYTES) return;
    this.#window.ended(this.#bytesInFlight, milliseconds, answered);
    this.#bytesInFlight -= request.bytes.length;
    this.#unconfirmed.delete(request);
  }

  /** Sends a call behind the requests. Its answer shows that they have arrived. Never rejects. */
  async confirmArrival(now: number): Promise<void> {
    if (this.#isConfirming) return;
    const ahead = [...this.#unconfirmed].filter(([, beganAt]) => now - beganAt >= OVERTAKE_MILLISECONDS);
    if (ahead.length === 0) return;
    this.#isConfirming = true;
    // A failure frees the link too. Otherwise a node that refuses this call would delay all uploads.
    await this.#connection.call('GetCapabilities', {}, this.#timeoutMilliseconds).catch(() => {});
    for (const [request] of ahead) this.#unconfirmed.delete(request);
    this.#isConfirming = false;
  }
}
