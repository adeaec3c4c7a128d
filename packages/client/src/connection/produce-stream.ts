/**
 * Small OrderedProduce requests to one node share a stream. A separate gRPC call would cost the
 * client and the node several times more than such a request itself.
 */
import type { Buffer } from 'node:buffer';
import type { ClientDuplexStream } from '@grpc/grpc-js';
import { decodeProduceReply, encodeProduceCall, RefusalError } from '@seriatim/protocol';
import { SupplierError } from './token-supplier.ts';

/** Requests up to this size always share the stream. */
const SMALL_BYTES_MAX = 16 * 1024;
/**
 * The stream takes a request up to this size while it has no other one. So a small request waits
 * behind few bytes. Above this size, a call of its own costs little for each message.
 */
const ALONE_BYTES_MAX = 128 * 1024;
/** How often to look for calls that got no answer in time, milliseconds. */
const SWEEP_MILLISECONDS = 100;
/** Added to a call's timeout, so that the node's more detailed timeout error arrives first. */
const GRACE_MILLISECONDS = 50;
/**
 * A stream is replaced if a call expires, and no call has had an answer for this long. A proxy that
 * answers pings itself might have passed the stream to a frozen node.
 */
const SILENT_MILLISECONDS = 5_000;

const NEVER_OPENED: ReadonlySet<string> = new Set([
  'UNSUPPORTED',
  'UNAUTHENTICATED',
  'LIMIT_EXCEEDED',
  'WRONG_CLUSTER',
]);

interface OpenCall {
  readonly resolve: (response: Buffer) => void;
  readonly reject: (error: RefusalError) => void;
  readonly expiresAt: number;
}

export interface ProduceStreamOptions {
  readonly open: () => ClientDuplexStream<Buffer, Buffer>;
  /** Turns an error of grpc-js into a RefusalError. */
  readonly translate: (error: unknown) => RefusalError;
}

/** A call opens the stream if it is not open. The producer limits the requests in flight. */
export class ProduceStream {
  readonly #options: ProduceStreamOptions;
  #stream: ClientDuplexStream<Buffer, Buffer> | null = null;
  #calls = new Map<number, OpenCall>();
  /** When the first call after the last answer was sent; null if there is none. */
  #silentSince: number | null = null;
  #sweep: NodeJS.Timeout | null = null;

  constructor(options: ProduceStreamOptions) {
    this.#options = options;
  }

  /** False if a request of this size needs a gRPC call of its own now. */
  takes(bytes: number): boolean {
    return bytes <= (this.#calls.size === 0 ? ALONE_BYTES_MAX : SMALL_BYTES_MAX);
  }

  /**
   * Resolves with an OrderedProduceResponse. The request is copied before this returns. `call` is
   * the number of the attempt.
   */
  call(request: Buffer, timeoutMilliseconds: number, call: number): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const stream = this.#stream ?? this.#open();
      const expiresAt = performance.now() + timeoutMilliseconds + GRACE_MILLISECONDS;
      this.#calls.set(call, { resolve, reject, expiresAt });
      this.#silentSince ??= performance.now();
      this.#sweep ??= setInterval(() => this.#expire(), SWEEP_MILLISECONDS).unref();
      stream.write(
        encodeProduceCall({ call, timeoutMs: Math.max(1, Math.ceil(timeoutMilliseconds)), request }),
      );
    });
  }

  /** Ends the stream after the answers to its open calls. No call may follow. */
  finish(): void {
    this.#stream?.end();
  }

  close(): void {
    this.#stream?.end();
    this.#lost(
      this.#stream,
      new RefusalError('SHUTTING_DOWN', 'the connection was closed', { outcome: 'unknown' }),
    );
  }

  #open(): ClientDuplexStream<Buffer, Buffer> {
    const stream = this.#options.open();
    this.#stream = stream;
    stream.on('data', (bytes: Buffer) => this.#answered(stream, bytes));
    stream.on('error', (error) => this.#lost(stream, this.#options.translate(error)));
    stream.on('end', () => this.#lost(stream, this.#options.translate(null)));
    return stream;
  }

  #answered(stream: ClientDuplexStream<Buffer, Buffer>, bytes: Buffer): void {
    this.#silentSince = null;
    try {
      const { call, answer } = decodeProduceReply(bytes);
      const open = this.#calls.get(call);
      this.#calls.delete(call);
      if (answer instanceof RefusalError) open?.reject(answer);
      else open?.resolve(answer);
    } catch (error) {
      stream.cancel();
      this.#lost(stream, this.#options.translate(error));
    }
  }

  /** The stream has ended. Its open calls fail with `error`. */
  #lost(stream: ClientDuplexStream<Buffer, Buffer> | null, error: RefusalError): void {
    if (stream !== this.#stream) return;
    this.#stream = null;
    this.#silentSince = null;
    const calls = this.#calls;
    this.#calls = new Map();
    this.#rest();
    for (const { reject } of calls.values()) reject(forCall(error));
  }

  #expire(): void {
    const now = performance.now();
    for (const [call, { reject, expiresAt }] of this.#calls) {
      if (expiresAt > now) continue;
      const error = new RefusalError('DEADLINE', 'no answer came in time', { outcome: 'unknown' });
      this.#calls.delete(call);
      reject(error);
      if (now - (this.#silentSince ?? now) < SILENT_MILLISECONDS) continue;
      this.#stream?.cancel();
      this.#lost(this.#stream, error);
      return;
    }
    if (this.#calls.size === 0) this.#rest();
  }

  #rest(): void {
    if (this.#sweep !== null) clearInterval(this.#sweep);
    this.#sweep = null;
  }
}

/**
 * Gives the error for a call whose stream has ended. The outcome is unknown, because an answer
 * might have been lost. The exception is a stream that never opened, because the node refused it
 * or the token supplier failed.
 */
function forCall(error: RefusalError): RefusalError {
  if (error.outcome === 'unknown' || error instanceof SupplierError || NEVER_OPENED.has(error.code))
    return error;
  const { code, message, leaderAddress } = error;
  return new RefusalError(code, message, { outcome: 'unknown', leaderAddress, cause: error });
}
