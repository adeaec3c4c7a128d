import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { isRetryable, SeriatimError } from '../contracts/error.ts';

/** A connection that is lost for less than this time is not reported. */
const SILENT_MILLISECONDS = 1_000;

/**
 * Decides whether the consumer should keep trying, after a stream failed or after a long time
 * without any stream.
 */
export class StreamHealth {
  readonly #timeoutMilliseconds: number;
  /** Since when no stream works, in monotonic milliseconds; null while one does. */
  #downSince: number | null = null;
  /** Null before the first connection, and before the first report that there is none. */
  #connected: boolean | null = null;
  #lastError: SeriatimError | null = null;

  /** The consumer fails after `timeoutMilliseconds` without a stream; 0: never. */
  constructor(timeoutMilliseconds: number) {
    this.#timeoutMilliseconds = timeoutMilliseconds;
  }

  /** Notes whether any stream works. Returns for how many milliseconds none has worked. */
  observe(now: number, up: boolean): number {
    this.#downSince = up ? null : (this.#downSince ?? now);
    return now - (this.#downSince ?? now);
  }

  /** A stream received something. Returns true if that is news. */
  succeeded(): boolean {
    this.#lastError = null;
    this.#downSince = null;
    const isNews = this.#connected !== true;
    this.#connected = true;
    return isNews;
  }

  /** Returns an error once when there has been no stream for {@link SILENT_MILLISECONDS}. */
  disconnected(now: number, up: boolean): SeriatimError | null {
    if (this.observe(now, up) < SILENT_MILLISECONDS || this.#connected === false) return null;
    this.#connected = false;
    return this.#lastError ?? new SeriatimError('DEADLINE', 'no node answers');
  }

  /**
   * Tells whether a new stream may succeed after `error`. `unreachable` means that no broker
   * answered.
   */
  mayGetBetter(error: SeriatimError, unreachable: boolean): boolean {
    this.#lastError = error;
    const { code } = error;
    // Only this consumer uses the session, so the error is a late message about its own older
    // stream.
    return unreachable || code === 'SESSION_REPLACED' || isRetryable(code);
  }

  /** Gives an error if the consumer has had no stream for too long, or its cluster is closed. */
  late(cluster: Pick<ClusterConnection, 'clock' | 'closed'>, up: boolean): SeriatimError | null {
    if (cluster.closed) return new SeriatimError('CLOSED', 'the client is closed');
    const limit = this.#timeoutMilliseconds;
    if (limit === 0 || this.observe(cluster.clock.now(), up) < limit) return null;
    const { code = 'DEADLINE', message = 'no node could be asked' } = this.#lastError ?? {};
    return new SeriatimError(code, `no stream for ${limit} ms: ${message}`, { cause: this.#lastError });
  }
}
